#include "programs/operator/record.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/number.h"
#include "base/password_file.h"
#include "deploy/settings.h"

namespace banyan::kubernetes {
namespace {

constexpr Bytes kSentinelWords[] = {"", "none", "joining", "present"};

}  // namespace

Record Record::read(Texts texts) {
  Record record{.spec = texts["spec"],
                .accepted = texts["accepted"],
                .demands = texts["demands"],
                .passwords = split_passwords(texts["passwords"]),
                .authority = texts["authority"],
                .authorities = texts["authorities"],
                .tls_secret = texts["tls-secret"],
                .restart = texts["restart"]};
  for (const auto& [key, count] :
       {std::pair("shards", &record.shards), {"filled-shards", &record.filled_shards}})
    *count = static_cast<int>(
        std::clamp<std::int64_t>(parse_int(texts[key]).value_or(*count), 0, deploy::kShardsMax));
  for (std::size_t i = 0; i < std::size(kSentinelWords); ++i)
    if (texts["sentinels"] == kSentinelWords[i]) record.sentinels = static_cast<Sentinels>(i);
  return record;
}

Texts Record::texts() const {
  return {{"spec", spec},
          {"accepted", accepted},
          {"demands", demands},
          {"passwords", fmt::format("{}", fmt::join(passwords, "\n"))},
          {"authority", authority},
          {"authorities", authorities},
          {"tls-secret", tls_secret},
          {"restart", restart},
          {"shards", std::to_string(shards)},
          {"filled-shards", std::to_string(filled_shards)},
          {"sentinels", std::string(kSentinelWords[static_cast<std::size_t>(sentinels)])}};
}

void Record::begin(const Goal& goal, int servers) {
  const deploy::Description& wanted = goal.resource.description;
  spec = fragment_of(goal.resource.spec).text();
  std::erase(passwords, goal.password);
  passwords.push_back(goal.password);
  authority = goal.authority;
  if (!authorities.contains(goal.authority)) authorities += goal.authority;
  if (wanted.tls && (tls_secret.empty() || authorities == goal.authority))
    tls_secret = wanted.tls->secret;
  if (!wanted.requests.restart.empty()) restart = wanted.requests.restart;
  shards = std::clamp(shards, wanted.shards, std::max(wanted.shards, wanted.balance.shards_max));
  if (wanted.is_cluster) return;
  if (servers > 1 || sentinels == Sentinels::unknown)
    sentinels = servers > 1 || wanted.has_sentinels ? Sentinels::present : Sentinels::none;
  if (wanted.has_sentinels && sentinels == Sentinels::none) sentinels = Sentinels::joining;
}

void Record::advance(const Goal& goal) {
  const deploy::Description& wanted = goal.resource.description;
  passwords = {goal.password};
  if (wanted.tls && std::exchange(tls_secret, wanted.tls->secret) == wanted.tls->secret)
    authorities = goal.authority;
  if (!wanted.is_cluster) sentinels = wanted.has_sentinels ? Sentinels::present : Sentinels::none;
}

Resource Record::in_effect(const Goal& goal, int servers) const {
  Resource resource = goal.resource;
  deploy::Description& description = resource.description;
  resource.start_only = goal.password + goal.authority + restart;
  if (description.tls) description.tls->secret = tls_secret;
  description.shards = shards;
  description.filled_shards = filled_shards;
  if (description.is_cluster) return resource;
  description.has_sentinels = sentinels != Sentinels::none;
  // Without a lease, a server that has lost its files would take writes beside the primary.
  if (auto& settings = description.settings; servers > 1 && description.copies == 1)
    settings.insert(std::ranges::lower_bound(settings, "primary-lease", {}, &deploy::Setting::name),
                    deploy::default_lease());
  if (sentinels != Sentinels::joining) return resource;
  description.copies = 1;
  std::erase_if(description.settings, [](const deploy::Setting& setting) {
    return setting.name == "primary-lease" || setting.name == "min-replicas-to-write" ||
           setting.name == "primary-max-lag";
  });
  return resource;
}

}  // namespace banyan::kubernetes
