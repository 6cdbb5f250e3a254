#include "programs/operator/secrets.h"

#include <fmt/format.h>

#include "base/base64.h"
#include "base/number.h"
#include "base/password_file.h"
#include "base/take_until.h"

namespace banyan::kubernetes {
namespace {

constexpr std::size_t kPasswordDigits = 48;

// The resource version makes the write fail if the Secret has changed since it was read.
Result<> write_secret(const Api& api, const Object& present, const json::Fragment& metadata,
                      const Texts& plain) {
  Texts texts;
  for (const auto& [key, text] : plain) texts[key] = to_base64(text);
  if (present.is_null())
    return api.create(kSecret, json::write_object({{"apiVersion", kSecret.version},
                                                   {"kind", kSecret.name},
                                                   {"metadata", metadata},
                                                   {"data", fragment_of(texts)}}));
  const std::string& version = at(present, "metadata.resourceVersion").text;
  return api.patch(kSecret, name_of(present),
                   json::write_object({{"metadata", json::object({{"resourceVersion", version}})},
                                       {"data", fragment_of(texts)}}));
}

// The generated Secret has no owner, so that it outlives the resource as the volumes do.
Result<deploy::HashesByUser> read_users_secret(
    Env& env, const Api& api, const Resource& resource,
    const std::function<void(const std::string&)>& on_write) {
  const deploy::Description& description = resource.description;
  const bool is_given = !description.password_secret.empty();
  const std::string name = is_given ? description.password_secret : resource.name_for("passwords");
  TRY(const Object secret, api.get(kSecret, name));
  if (secret.is_null() && is_given) return fail(fmt::format("There is no Secret {}.", name));
  const bool is_ours =
      !is_given && !description.is_paused &&
      (secret.is_null() || at(secret, "metadata.labels", kResourceLabel).text == resource.name());
  Texts texts = texts_in(secret), generated;
  deploy::HashesByUser hashes;
  for (const deploy::User& user : description.users) {
    const std::string key = user.name == "default" ? std::string(kPasswordKey) : user.name;
    if (is_ours && !texts.contains(key))
      texts[key] = generated[key] = random_hex(env, kPasswordDigits);
    hashes[user.name] = deploy::hashes_of(split_passwords(texts[key]));
    if (hashes[user.name].empty())
      return fail(fmt::format("The Secret {} has no password under the key {}.", name, key));
  }
  if (generated.empty()) return hashes;
  const json::Fragment metadata(
      json::object({{"name", name}, {"labels", fragment_of(resource.selector(""))}}));
  TRY_DO(write_secret(api, secret, metadata, generated));
  on_write(name);
  return hashes;
}

// Adds the hashes that the ACL file had and that are still in their grace time. Returns the list
// of these, which has a line with the user, the hash and the time of retirement for each.
std::string add_retired(deploy::HashesByUser& hashes, Texts stored, UnixMs now, Duration grace) {
  std::map<std::string, UnixMs, std::less<>> since;
  for (Bytes lines = stored["retired"]; !lines.empty();) {
    const Bytes line = take_until(lines, '\n');
    const std::size_t blank = line.rfind(' ');
    since.emplace(line.substr(0, blank), parse_int(line.substr(blank + 1)).value_or(now));
  }
  std::string list;
  for (const auto& [user, before] : deploy::read_hashes(stored["servers.acl"]))
    for (const std::string& hash : before) {
      if (!hashes.contains(user) || hashes[user].contains(hash) || deploy::is_mark(hash)) continue;
      const UnixMs retired = since.try_emplace(user + " " + hash, now).first->second;
      if (now >= retired + grace / 1ms) continue;
      hashes[user].insert(hash);
      list += fmt::format("{} {} {}\n", user, hash, retired);
    }
  return list;
}

}  // namespace

Texts texts_in(const Object& secret) {
  Texts texts;
  const std::vector<Object>& items = at(secret, "data").items;
  for (std::size_t i = 0; i + 1 < items.size(); i += 2)
    texts[items[i].text] = from_base64(items[i + 1].text);
  return texts;
}

Result<Passwords> keep_passwords(Env& env, const Api& api, const Resource& resource,
                                 const std::function<void(const std::string&)>& on_write) {
  const deploy::Description& description = resource.description;
  const std::string name = resource.name_for("internal");
  Passwords passwords;
  TRY(passwords.hashes, read_users_secret(env, api, resource, on_write));
  TRY(const Object secret, api.get(kSecret, name));
  if (!secret.is_null() && !resource.owns(secret))
    return fail(fmt::format("The Secret {} exists, and does not belong to this resource.", name));
  const Texts stored = texts_in(secret);
  Texts texts = stored;
  std::string& internal = texts[std::string(kPasswordKey)];
  if (split_passwords(internal).empty()) internal = random_hex(env, kPasswordDigits);
  passwords.internal = split_passwords(internal).front();
  texts["retired"] =
      add_retired(passwords.hashes, stored, env.unix_ms(), description.password_grace);
  passwords.hashes[std::string(deploy::kInternalUser)] =
      deploy::hashes_of(split_passwords(internal));
  texts["servers.acl"] = acl_file_of(deploy::accounts_of(description, passwords.hashes, false));
  texts["sentinels.acl"] = acl_file_of(deploy::accounts_of(description, passwords.hashes, true));
  if (texts == stored || description.is_paused) return passwords;
  TRY_DO(write_secret(api, secret, resource.metadata(name, {}), texts));
  on_write(name);
  return passwords;
}

}  // namespace banyan::kubernetes
