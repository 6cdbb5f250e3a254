#include "programs/operator/resource.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/number.h"
#include "deploy/reading.h"

namespace banyan::kubernetes {

json::Fragment fragment_of(const Texts& texts) {
  return json::Fragment([&](json::Writer& out) {
    out.begin_object();
    for (const auto& [name, text] : texts) out.member(name, text);
    out.end_object();
  });
}

double bytes_in(Bytes quantity) {
  const double base = quantity.ends_with('i') ? 1024 : 1000;
  if (quantity.ends_with('i')) quantity.remove_suffix(1);
  const std::size_t unit = quantity.empty() ? Bytes::npos : Bytes("KMGTPE").find(quantity.back());
  if (unit == Bytes::npos) return parse_double(quantity).value_or(0);
  double bytes = parse_double(quantity.substr(0, quantity.size() - 1)).value_or(0);
  for (std::size_t i = 0; i <= unit; ++i) bytes *= base;
  return bytes;
}

Result<Resource> read_resource(Object object, const Defaults& defaults) {
  TRY(deploy::Description description,
      deploy::read_description(deploy::tree_of(at(object, "spec")), deploy::Platform::kubernetes));
  const std::string space = at(object, "metadata.namespace").text;
  description.name = kubernetes::name_of(object);
  if (description.image.empty()) description.image = defaults.image;
  if (description.image.empty())
    return fail("image: this key is required, because the operator has no default image.");
  if (description.group_name.empty()) description.group_name = description.name + "." + space;
  if (std::optional<deploy::Tls>& tls = description.tls) {
    tls->certificate_file = fmt::format("{}/tls.crt", kTlsFolder);
    tls->key_file = fmt::format("{}/tls.key", kTlsFolder);
    tls->ca_file = fmt::format("{}/ca.crt", kTlsFolder);
  }
  // By default, the limit is the one from which maxmemory-auto derives at least `memory`; see
  // docs/memory.md.
  if (const Object& given = at(object, "spec.resources"); !given.is_null())
    description.container_bytes = static_cast<std::int64_t>(
        std::clamp(bytes_in(deploy::tree_of(at(given, "limits.memory")).text), 0.0, 1e15));
  else if (description.memory != 0)
    description.container_bytes = ((description.memory >> 20) * 27 / 10 + 64) << 20;
  return Resource{std::move(object), std::move(description), space, defaults.cluster_domain};
}

std::string Resource::name_for(Bytes suffix) const { return fmt::format("{}-{}", name(), suffix); }

std::string Resource::name_of(const Set& set) const {
  if (set.is_of_sentinels) return name_for("sentinel");
  return name_for(description.is_cluster ? fmt::format("shard{}", set.shard) : "server");
}

std::string Resource::host_of_service(Bytes suffix) const {
  return fmt::format("{}.{}.svc.{}", name_for(suffix), space, cluster_domain);
}

Texts Resource::selector(Bytes part) const {
  Texts labels = {{std::string(kResourceLabel), name()}};
  if (!part.empty()) labels.emplace(kPartLabel, part);
  return labels;
}

Texts Resource::selector(const Set& set) const {
  Texts labels = selector(set.is_of_sentinels ? "sentinel" : "server");
  if (!set.is_of_sentinels) labels.emplace(kShardLabel, std::to_string(set.shard));
  return labels;
}

json::Fragment Resource::metadata(Bytes object_name, Texts labels, const Texts& annotations) const {
  labels.merge(selector(""));
  labels.insert(
      {{"app.kubernetes.io/name", "banyan"}, {"app.kubernetes.io/managed-by", "banyan-operator"}});
  return json::Fragment(json::object(
      {{"name", object_name},
       {"labels", fragment_of(labels)},
       {"annotations", fragment_of(annotations)},
       {"ownerReferences", json::array({json::object({{"apiVersion", kBanyan.version},
                                                      {"kind", kBanyan.name},
                                                      {"name", name()},
                                                      {"uid", at(object, "metadata.uid").text},
                                                      {"controller", true}})})}}));
}

bool Resource::owns(const Object& other) const {
  return std::ranges::any_of(at(other, "metadata.ownerReferences").items, [&](const Object& owner) {
    return at(owner, "uid").text == at(object, "metadata.uid").text;
  });
}

// A set never shrinks by itself: only a step of the core removes a member.
std::vector<Set> Resource::sets(const std::vector<Object>& present) const {
  std::map<std::pair<bool, int>, Set> all;
  for (int shard = 0; shard < description.shards; ++shard)
    all[{false, shard}] = {false, shard, description.copies, description.copies};
  if (!description.is_cluster) all[{true, 0}] = {true, 0, deploy::kSentinels, deploy::kSentinels};
  for (const Object& each : present) {
    const bool is_of_sentinels = at(each, "metadata.labels", kPartLabel).text == "sentinel";
    const auto shard =
        static_cast<int>(parse_int(at(each, "metadata.labels", kShardLabel).text).value_or(0));
    Set& set = all.try_emplace({is_of_sentinels, shard}, Set{is_of_sentinels, shard}).first->second;
    const auto members = parse_int(at(each, "metadata.annotations", kMembersAnnotation).text);
    set.replicas = std::max({set.replicas, static_cast<int>(members.value_or(0)),
                             static_cast<int>(at(each, "spec.replicas").integer)});
  }
  std::vector<Set> ordered;
  for (const auto& [key, set] : all) ordered.push_back(set);
  return ordered;
}

std::vector<deploy::Member> Resource::members_of(const Set& set) const {
  std::vector<deploy::Member> members;
  for (int ordinal = 0; ordinal < set.replicas; ++ordinal) {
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
  if (description.is_cluster)
    seeds.push_back(fmt::format("{}:{}", host_of_service("servers"), description.port));
  else
    for (const deploy::Member& sentinel : members_of({true, 0, 0, deploy::kSentinels}))
      seeds.push_back(sentinel.address());
  return deploy::url_of(description, seeds, paths_of({}).password_file, passes_logins_on);
}

}  // namespace banyan::kubernetes
