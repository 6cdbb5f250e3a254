#include "node/cluster/nodes_conf.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text_file.h"

namespace banyan::node {

Result<std::optional<cluster::Configuration>> NodesConf::load() {
  Files& files = member_.node().env().files();
  const std::string& path = member_.node().settings().cluster.config_file;
  auto lock = files.lock(path + ".lock");
  // If no lock file can be created beside it, nodes.conf is rewritten in place, and can be locked
  // itself.
  if (!lock && !files.exists(path + ".lock")) lock = files.lock(path);
  if (!lock)
    return fail(
        fmt::format("The cluster configuration file {} is used by another node. Give each node its "
                    "own file ({})",
                    path, lock.error().describe()));
  lock_ = *std::move(lock);
  if (!files.exists(path)) return std::nullopt;
  TRY_IN(const std::string text, read_text_file(files, path),
         "Cannot read the cluster configuration");
  if (text.empty()) return std::nullopt;
  TRY_IN(cluster::Configuration configuration, cluster::parse_nodes(text),
         "The cluster configuration file is corrupt");
  return configuration;
}

Result<> NodesConf::write() const {
  return write_whole_file(member_.node().env().files(),
                          member_.node().settings().cluster.config_file,
                          cluster::write_nodes(content_()));
}

void NodesConf::save(OnSaved done) {
  struct Work {
    std::string path, text;
    Result<> result;
  };
  Node& node = member_.node();
  const auto work = std::make_shared<Work>(
      Work{node.settings().cluster.config_file, cluster::write_nodes(content_()), {}});
  node.env().main_loop().offload(
      [work, &files = node.env().files()] {
        work->result = write_whole_file(files, work->path, work->text);
      },
      [&node, work, done = std::move(done)]() mutable {
        if (!work->result)
          node.logger().warning("Could not save the cluster configuration {}: {}", work->path,
                                work->result.error().describe());
        done(work->result);
      });
}

void NodesConf::store(quorum::Promises::Number number) {
  save([this, number, generation = generation_](const Result<>& result) {
    if (generation != generation_) return;
    member_.tell(cluster::Stored{number, result.has_value()});
    if (!result) answer_waiting(result);
  });
}

void NodesConf::gather() {
  if (gathering_ != TimerId::none || !waiting_.empty()) return;
  gathering_ = member_.node().env().main_loop().call_after(kGatherTime, [this] { flush(); });
  member_.run([](auto& core, auto now, auto& out) { core.postpone_writes(true, now, out); });
}

void NodesConf::flush() {
  if (gathering_ == TimerId::none) return;
  member_.node().env().main_loop().cancel(std::exchange(gathering_, TimerId::none));
  member_.run([](auto& core, auto now, auto& out) { core.postpone_writes(false, now, out); });
}

void NodesConf::when_known(Duration patience, OnSaved done) {
  flush();
  waiting_.push_back(
      {member_.state().promises.last(), member_.now().instant + patience, std::move(done)});
  answer_waiting();
}

void NodesConf::answer_waiting(const Result<>& result) {
  if (waiting_.empty()) return;
  const cluster::State& state = member_.state();
  const bool is_known = cluster::are_open_slots_known(state);
  std::vector<Waiting> left;
  for (Waiting& each : std::exchange(waiting_, {})) {
    const bool is_late = member_.now().instant >= each.until;
    const bool is_told = state.promises.kept(each.promise) && (is_known || is_late);
    if (result && !is_told) {
      left.push_back(std::move(each));
      continue;
    }
    if (result && !is_known)
      member_.node().logger().warning(
          "A replica has not yet confirmed which slots of this node are being migrated.");
    each.done(result);
  }
  std::ranges::move(left, std::back_inserter(waiting_));
}

void NodesConf::on_new_core() {
  ++generation_;
  for (Waiting& each : std::exchange(waiting_, {})) each.done({});
}

}  // namespace banyan::node
