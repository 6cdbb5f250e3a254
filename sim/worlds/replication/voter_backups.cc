#include "sim/worlds/replication/voter_backups.h"

#include "protocols/quorum_mode/voter_file.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {

void VoterBackups::take(NodeId node) {
  server::Server& server = *find_server(world_, node);
  if (!server.aof().is_complete()) return;
  const config::Persistence& settings = server.settings().persistence;
  const std::string home = settings.directory == "/" ? "/" : settings.directory + "/";
  const std::string folder = home + settings.aof_directory;
  const auto names = world_.disk(node).list(folder);
  if (!names) return;
  Backup backup{.mark_path = home + "voter.mark",
                .rank = {quorum::Epoch{server.replication().quorum().data_epoch()},
                         server.log().next().bytes()}};
  for (const std::string& name : *names) {
    const std::string path = fmt::format("{}/{}", folder, name);
    backup.files[path] = world_.disk(node).content(path).value_or("");
  }
  backups_[node] = std::move(backup);
}

void VoterBackups::restore(NodeId node) {
  auto backup = backups_.extract(node);
  if (!backup) return;
  is_restoring_ = true;
  world_.crash(node, CrashKind::kill);
  world_.after(1ms, [this, node, taken = std::move(backup.mapped())] {
    if (!world_.is_up(node)) put_back(node, taken);
    world_.restart(node);
    is_restoring_ = false;
  });
}

void VoterBackups::put_back(NodeId node, const Backup& backup) {
  Disk& disk = world_.disk(node);
  const std::string mark = disk.content(backup.mark_path).value_or("");
  if (quorum_mode::parse_mark(mark) <= backup.rank) return;
  disk.lose_power();  // so that no change from before comes back after the next power cut
  disk.put(backup.mark_path, mark);
  for (const auto& [path, content] : backup.files) disk.put(path, content);
  ++restores_;
}

}  // namespace banyan::sim
