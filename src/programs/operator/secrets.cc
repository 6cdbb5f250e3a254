#include "programs/operator/secrets.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/base64.h"
#include "base/number.h"
#include "base/password_file.h"
#include "base/take_until.h"

namespace banyan::kubernetes {
namespace {

constexpr std::size_t kPasswordDigits = 48;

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

// Returns nothing if the ACL file lacks a user of the description.
std::optional<deploy::HashesByUser> hashes_in(Bytes file, const deploy::Description& description) {
  deploy::HashesByUser stored = deploy::read_hashes(file), hashes;
  for (const deploy::User& user : description.users) {
    std::erase_if(hashes[user.name] = stored[user.name], deploy::is_mark);
    if (hashes[user.name].empty()) return std::nullopt;
  }
  return hashes;
}

}  // namespace

Texts texts_in(const Object& secret) {
  Texts texts = texts_of(at(secret, "data"));
  for (auto& [key, text] : texts) text = from_base64(text);
  return texts;
}

Result<> Secrets::read() {
  for (const auto& [secret, suffix] :
       {std::pair(&internal_secret_, "internal"), {&record_secret_, "operator"}}) {
    TRY(*secret, api_.get(kSecret, owner_.name_for(suffix)));
    TRY_DO(owner_.check_usable(kSecret, *secret));
  }
  record_ = Record::read(texts_in(record_secret_));
  internal_ = texts_in(internal_secret_);
  if (std::string& lines = internal_[std::string(kPasswordKey)]; split_passwords(lines).empty())
    lines =
        record_.passwords.empty() ? random_hex(env_, kPasswordDigits) : record_.passwords.back();
  return {};
}

// The resource version makes the write fail if the Secret has changed since it was read.
Result<Object> Secrets::write(const Object& present, const std::string& name,
                              const json::Fragment& metadata, const Texts& plain) const {
  Texts texts;
  for (const auto& [key, text] : plain) texts[key] = to_base64(text);
  const std::string& version = at(present, "metadata.resourceVersion").text;
  Result<Object> written =
      present.is_null()
          ? api_.create(kSecret, json::write_object({{"apiVersion", kSecret.version},
                                                     {"kind", kSecret.name},
                                                     {"metadata", metadata},
                                                     {"data", fragment_of(texts)}}))
          : api_.patch(
                kSecret, name,
                json::write_object({{"metadata", json::object({{"resourceVersion", version}})},
                                    {"data", fragment_of(texts)}}));
  if (written) log_(fmt::format("Wrote the Secret {}.", name));
  return written;
}

Result<bool> Secrets::keep_own(Object& present, const std::string& name, const Texts& texts) {
  if (is_paused_) return false;
  if (!present.is_null() && !owner_.owns(present)) {
    TRY(present, api_.patch(kSecret, name, owner_.adoption_of(present)));
    log_(fmt::format("Changed the owner of the Secret {}.", name));
  }
  if (Texts stored = texts_in(present);
      std::ranges::all_of(texts, [&](const auto& its) { return stored[its.first] == its.second; }))
    return false;
  TRY(present, write(present, name, owner_.metadata(name, {}), texts));
  return true;
}

// The generated Secret has no owner, so that it outlives the resource as the volumes do.
Result<deploy::HashesByUser> Secrets::read_users(const deploy::Description& description) {
  const bool is_given = !description.password_secret.empty();
  const std::string name = is_given ? description.password_secret : owner_.name_for("passwords");
  TRY(const Object secret, api_.get(kSecret, name));
  if (secret.is_null() && is_given) return fail(fmt::format("There is no Secret {}.", name));
  const bool is_ours =
      !is_given && !is_paused_ &&
      (secret.is_null() || at(secret, "metadata.labels", kResourceLabel).text == owner_.name());
  Texts texts = texts_in(secret), generated;
  deploy::HashesByUser hashes;
  for (const deploy::User& user : description.users) {
    const std::string key = user.name == "default" ? std::string(kPasswordKey) : user.name;
    if (is_ours && !texts.contains(key))
      texts[key] = generated[key] = random_hex(env_, kPasswordDigits);
    hashes[user.name] = deploy::hashes_of(split_passwords(texts[key]));
    if (hashes[user.name].empty())
      return fail(fmt::format("The Secret {} has no password under the key {}.", name, key));
  }
  if (generated.empty()) return hashes;
  const json::Fragment metadata(
      json::object({{"name", name}, {"labels", fragment_of(owner_.selector(""))}}));
  TRY_DO(write(secret, name, metadata, generated));
  return hashes;
}

Result<std::string> Secrets::read_authority(const std::string& name) const {
  TRY(const Object secret, api_.get(kSecret, name));
  if (secret.is_null()) return fail(fmt::format("There is no Secret {}.", name));
  Texts texts = texts_in(secret);
  for (const char* key : {"tls.crt", "tls.key", "ca.crt"})
    if (texts[key].empty()) return fail(fmt::format("The Secret {} has no key {}.", name, key));
  if (!texts["ca.crt"].contains("-----BEGIN CERTIFICATE-----"))
    return fail(fmt::format("The key ca.crt of the Secret {} is not a PEM certificate.", name));
  return fmt::format("{}\n", trim(texts["ca.crt"]));
}

Result<Goal> Secrets::read_goal(Resource resource, bool may_fall_back) {
  Goal goal{std::move(resource), split_passwords(internal_[std::string(kPasswordKey)]).front()};
  const deploy::Description& description = goal.resource.description;
  const auto falls_back = [&](const Error& error) { return may_fall_back && !is_passing(error); };
  if (description.tls) {
    Result<std::string> authority = read_authority(description.tls->secret);
    if (!authority && falls_back(authority.error())) authority = record_.authority;
    TRY(goal.authority, std::move(authority));
    // No pod could start with an earlier Secret that is gone.
    if (!record_.tls_secret.empty() && record_.tls_secret != description.tls->secret)
      if (const auto earlier = read_authority(record_.tls_secret);
          !earlier && !is_passing(earlier.error()))
        record_.tls_secret.clear();
  }
  Result<deploy::HashesByUser> hashes = read_users(description);
  if (!hashes && falls_back(hashes.error()))
    if (auto stored = hashes_in(internal_["servers.acl"], description)) hashes = *std::move(stored);
  TRY(hashes_, std::move(hashes));
  return goal;
}

Result<> Secrets::begin(const Goal& goal, int servers) {
  const deploy::Description& description = goal.resource.description;
  record_.begin(goal, servers);
  internal_["retired"] =
      add_retired(hashes_, internal_, env_.unix_ms(), description.password_grace);
  deploy::Hashes& own = hashes_[std::string(deploy::kInternalUser)];
  own = deploy::hashes_of(split_passwords(internal_[std::string(kPasswordKey)]));
  own.merge(deploy::hashes_of(record_.passwords));
  internal_["servers.acl"] = acl_file_of(deploy::accounts_of(description, hashes_, false));
  internal_["sentinels.acl"] = acl_file_of(deploy::accounts_of(description, hashes_, true));
  if (description.tls) internal_[std::string(kAuthorityKey)] = record_.authorities;
  TRY_DO(keep_own(record_secret_, owner_.name_for("operator"), record_.texts()));
  TRY_DO(keep_own(internal_secret_, owner_.name_for("internal"), internal_));
  return {};
}

Result<> Secrets::keep_record() {
  TRY_DO(keep_own(record_secret_, owner_.name_for("operator"), record_.texts()));
  return {};
}

Result<bool> Secrets::advance(const Goal& goal) {
  record_.advance(goal);
  return keep_own(record_secret_, owner_.name_for("operator"), record_.texts());
}

}  // namespace banyan::kubernetes
