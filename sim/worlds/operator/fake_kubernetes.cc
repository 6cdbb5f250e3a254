#include "sim/worlds/operator/fake_kubernetes.h"

#include <fmt/format.h>

#include "base/take_until.h"
#include "base/text_file.h"
#include "config/command_line.h"
#include "programs/operator/secrets.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

using kubernetes::at;
using kubernetes::fragment_of;
using kubernetes::Object;

Object parsed(Bytes text) {
  Result<Object> object = json::read_foreign(text);
  CHECK(object.has_value());
  return *std::move(object);
}

// A JSON merge patch.
void merge(Object& into, const Object& patch) {
  if (patch.kind != Object::Kind::map || into.kind != Object::Kind::map) {
    into = patch;
    return;
  }
  for (std::size_t i = 0; i + 1 < patch.items.size(); i += 2) {
    std::size_t place = 0;
    while (place < into.items.size() && into.items[place] != patch.items[i]) place += 2;
    if (place == into.items.size()) into.items.insert(into.items.end(), {patch.items[i], {}});
    merge(into.items[place + 1], patch.items[i + 1]);
    const auto entry = into.items.begin() + static_cast<std::ptrdiff_t>(place);
    if (entry[1].is_null()) into.items.erase(entry, entry + 2);
  }
}

void merge(Object& into, Bytes key, json::Members members) {
  merge(into, parsed(json::write_object({{key, json::object(members)}})));
}

HttpResponse reply_with(const Object& object) {
  return {200, {}, json::write(fragment_of(object))};
}

}  // namespace

FakeKubernetes::Object FakeKubernetes::write(Bytes plural, const std::string& name, Object object) {
  Object& stored = objects_[std::string(plural)][name];
  const bool has_changed = at(stored, "spec") != at(object, "spec");
  merge(
      object, "metadata",
      {{"namespace", "space"},
       {"uid", stored.is_null() ? std::to_string(++last_number_) : at(stored, "metadata.uid").text},
       {"generation", at(stored, "metadata.generation").integer + (has_changed ? 1 : 0)}});
  return stored = std::move(object);
}

HttpResponse FakeKubernetes::answer(const HttpRequest& request) {
  constexpr Bytes kSpace = "/namespaces/space/";
  Bytes rest = Bytes(request.url).substr(request.url.find(kSpace) + kSpace.size());
  rest = rest.substr(0, rest.find('?'));
  const Bytes plural = take_until(rest, '/');
  const std::string name(take_until(rest, '/'));
  std::map<std::string, Object>& objects = objects_[std::string(plural)];
  if (request.method == "GET" && name.empty())
    return {200, {}, json::write_object({{"items", json::list(objects, [](auto& out, auto& entry) {
                                            out.value(fragment_of(entry.second));
                                          })}})};
  if (plural == "events") return reply_with({});
  const Object body = request.body.empty() ? Object() : parsed(request.body);
  if (request.method == "POST") return reply_with(write(plural, kubernetes::name_of(body), body));
  if (request.url.contains("fieldManager")) return reply_with(write(plural, name, body));
  const auto found = objects.find(name);
  if (found == objects.end()) return {404, {}, "{}"};
  Object object = found->second;
  if (request.method == "PATCH") {
    merge(object, body);
    write(plural, name, object);
  } else if (request.method == "DELETE") {
    if (at(body, "preconditions.uid") != at(object, "metadata.uid")) return {409, {}, "{}"};
    if (plural == kubernetes::kClaim.plural) lose_volume(name.substr(name.find('-') + 1));
    if (plural == "pods")
      end_pod(found->second);
    else
      objects.erase(found);
  }
  return reply_with(object);
}

std::optional<NodeId> FakeKubernetes::volume_of(const std::string& pod) const {
  const auto found = volumes_.find(pod);
  return found == volumes_.end() ? std::nullopt : std::optional(found->second);
}

void FakeKubernetes::end_pod(Object& pod) {
  if (!at(pod, "metadata.deletionTimestamp").is_null()) return;
  merge(pod, "metadata", {{"deletionTimestamp", "now"}});
  world_.signal(volumes_.at(kubernetes::name_of(pod)), Signal::terminate);
}

void FakeKubernetes::work() {
  std::erase_if(objects_["pods"], [&](const auto& entry) {
    const NodeId volume = volumes_.at(entry.first);
    if (world_.is_up(volume)) return false;
    if (!at(entry.second, "metadata.deletionTimestamp").is_null()) return true;
    world_.restart(volume);
    return false;
  });
  for (auto& [name, set] : objects_["statefulsets"]) keep_set(set);
  for (auto& [name, deployment] : objects_["deployments"]) {
    const std::int64_t count = at(deployment, "spec.replicas").integer;
    merge(deployment, "status",
          {{"observedGeneration", at(deployment, "metadata.generation").integer},
           {"replicas", count},
           {"updatedReplicas", count},
           {"availableReplicas", count}});
  }
}

void FakeKubernetes::keep_set(Object& set) {
  constexpr int kOrdinalsMax = 9;
  std::map<std::string, Object>& pods = objects_["pods"];
  int count = 0;
  for (int ordinal = 0; ordinal < kOrdinalsMax; ++ordinal) {
    const std::string name = fmt::format("{}-{}", kubernetes::name_of(set), ordinal);
    const bool is_wanted = ordinal < at(set, "spec.replicas").integer;
    if (!is_wanted && pods.contains(name)) {
      if (at(set, "spec.persistentVolumeClaimRetentionPolicy.whenScaled").text == "Delete")
        lose_volume(name);
      end_pod(pods[name]);
    }
    // A pod takes a while to start.
    if (is_wanted && !pods.contains(name) && world_.rng().below(4) == 0) create_pod(set, name);
    count += pods.contains(name) ? 1 : 0;
  }
  merge(set, "status",
        {{"observedGeneration", at(set, "metadata.generation").integer}, {"replicas", count}});
}

void FakeKubernetes::create_pod(const Object& set, const std::string& name) {
  if (lost_.erase(name) != 0) volumes_.erase(name);
  if (volumes_.contains(name))
    world_.restart(volumes_.at(name));
  else
    volumes_[name] = world_.add_node(fmt::format("{}.{}", name, ++last_number_),
                                     [this, name](Env& env) { return start_process(env, name); });
  world_.network().add_name(
      fmt::format("{}.{}.space.svc.cluster.local", name, at(set, "spec.serviceName").text),
      volumes_.at(name));
  Object claim = at(set, "spec.volumeClaimTemplates").items.at(0);
  merge(claim, "metadata", {{"name", "data-" + name}});
  write(kubernetes::kClaim.plural, "data-" + name, std::move(claim));
  Object pod = at(set, "spec.template");
  merge(pod, "metadata", {{"name", name}});
  merge(pod, "spec", {{"nodeName", fmt::format("node{}", name.back())}});
  merge(pod, "status", {{"podIP", ip_of(volumes_.at(name))}});
  write("pods", name, std::move(pod));
}

std::unique_ptr<Node> FakeKubernetes::start_process(Env& env, const std::string& pod) {
  Files& files = env.files();
  const auto put = [&](Bytes folder, Bytes name, Bytes text) {
    std::string path = fmt::format("{}/{}", folder, name);
    CHECK(files.make_directories(std::string(folder)) && write_whole_file(files, path, text));
    return path;
  };
  for (const auto& [name, secret] : objects_["secrets"])
    for (const auto& [key, text] : kubernetes::texts_in(secret))
      if (name.ends_with("-internal")) put(kubernetes::kInternalFolder, key, text);
  const std::string described =
      put(kubernetes::kConfigFolder, pod,
          at(objects_["configmaps"].begin()->second, "data", pod).text + "rdbcompression no\n");
  const std::string own = fmt::format("{}/banyan.conf", kubernetes::kDataFolder);
  CHECK(files.make_directories(std::string(kubernetes::kDataFolder)));
  CHECK(deploy::prepare_own_file(files, described, own));
  const std::vector<std::string> words = {
      pod.contains("-sentinel-") ? "banyan-sentinel" : "banyan-server", own};
  Result<config::Loaded> loaded =
      config::load(files, config::parse_command_line(words), [] { return ""; });
  CHECK(loaded.has_value());
  static_cast<SimEnv&>(env).set_memory_meter([] { return std::uint64_t{2} << 20U; });
  auto node = std::make_unique<ServerNode>(env, *std::move(loaded));
  const Result<> started = node->server().start();
  if (!started) fmt::print("{} cannot start: {}\n", pod, started.error().describe());
  CHECK(started.has_value());
  return node;
}

}  // namespace banyan::sim
