#include "programs/operator/resource.h"

#include <fmt/format.h>

#include <algorithm>

#include "deploy/reading.h"
#include "node/disk/share.h"
#include "node/storage/memory_budget.h"

namespace banyan::kubernetes {

std::int64_t small_limit(std::int64_t memory) {
  return (((memory + 9) / 10 * 13 >> 20) + 64) << 20;
}
std::int64_t large_limit(std::int64_t memory) { return ((memory >> 20) * 27 / 10 + 64) << 20; }

Result<Resource> read_resource(const Owner& owner, const Object& spec, const Defaults& defaults) {
  TRY(deploy::Description read,
      deploy::read_description(deploy::tree_of(spec), deploy::Platform::kubernetes));
  Resource resource{owner, spec, std::move(read), defaults.cluster_domain};
  deploy::Description& description = resource.description;
  description.name = owner.name();
  if (description.image.empty()) description.image = defaults.image;
  if (description.image.empty())
    return fail("image: this key is required, because the operator has no default image.");
  if (description.group_name.empty()) description.group_name = owner.name() + "." + owner.space();
  if (std::optional<deploy::Tls>& tls = description.tls) {
    tls->certificate_file = fmt::format("{}/tls.crt", kTlsFolder);
    tls->key_file = fmt::format("{}/tls.key", kTlsFolder);
    tls->ca_file = fmt::format("{}/{}", kInternalFolder, kAuthorityKey);
  }
  // A pass may raise the default when it has asked the servers (pod_size.h).
  if (const Object& given = resource.given_resources("servers"); !given.is_null())
    description.container_bytes =
        static_cast<std::int64_t>(std::min(bytes_in(at(given, "limits.memory")), 1e15));
  else if (description.memory != 0)
    description.container_bytes = small_limit(description.memory);
  return resource;
}

std::string Resource::name_of(const Set& set) const {
  if (set.is_of_sentinels) return name_for("sentinel");
  return name_for(description.is_cluster ? fmt::format("shard{}", set.shard) : "server");
}

std::string Resource::host_of_service(Bytes suffix) const {
  return fmt::format("{}.{}.svc.{}", name_for(suffix), space(), cluster_domain);
}

Texts Resource::selector(const Set& set) const {
  Texts labels = selector(set.is_of_sentinels ? "sentinel" : "server");
  if (!set.is_of_sentinels) labels.emplace(kShardLabel, std::to_string(set.shard));
  return labels;
}

const Object& Resource::given_resources(Bytes role) const {
  const Object& given = at(at(spec, "roles", role), "resources");
  return given.is_null() && role == "servers" ? at(spec, "resources") : given;
}

// A volume holds a snapshot, an append-only file that may grow to twice the data, and the file that
// replaces it. With `disk` there are more data, and also the files of their cold values.
std::string Resource::volume_size() const {
  constexpr std::int64_t kGibibyte = 1 << 30;
  if (!description.storage_size.empty()) return description.storage_size;
  const std::int64_t data = description.memory != 0
                                ? description.memory
                                : node::MemoryBudget{description.container_bytes}.for_data();
  const std::int64_t bytes =
      4 * (data + node::capacity_of_disk(description.disk)) + description.disk;
  return fmt::format("{}Gi", std::max<std::int64_t>((bytes + kGibibyte - 1) / kGibibyte, 1));
}

std::vector<deploy::Member> Resource::members_of(const Set& set) const {
  std::vector<deploy::Member> members;
  for (int ordinal = 0; ordinal < set.members; ++ordinal) {
    const std::string pod = fmt::format("{}-{}", name_of(set), ordinal);
    members.push_back({.name = pod,
                       .host = pod + "." + host_of_service("pods"),
                       .port = set.is_of_sentinels ? description.sentinel_port : description.port,
                       .is_sentinel = set.is_of_sentinels,
                       .shard = set.shard,
                       .is_wanted = ordinal < set.wanted});
  }
  return members;
}

deploy::Paths Resource::paths_of(const deploy::Member& member) const {
  return {.directory = std::string(kDataFolder),
          .acl_file = fmt::format("{}/{}.acl", kInternalFolder,
                                  member.is_sentinel ? "sentinels" : "servers"),
          .password_file = fmt::format("{}/{}", kInternalFolder, kPasswordKey)};
}

std::string Resource::url(bool passes_logins_on) const {
  std::vector<std::string> seeds;
  const bool has_sentinels = description.has_sentinels;
  if (description.is_cluster)
    seeds.push_back(fmt::format("{}:{}", host_of_service("servers"), description.port));
  else
    for (const deploy::Member& seed : members_of(
             {.is_of_sentinels = has_sentinels, .members = has_sentinels ? deploy::kSentinels : 1}))
      seeds.push_back(seed.address());
  return deploy::url_of(description, seeds, paths_of({}).password_file, passes_logins_on);
}

}  // namespace banyan::kubernetes
