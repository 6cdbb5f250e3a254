#include "node/cluster/moved_keys.h"

#include <mutex>

#include "node/replication/replication.h"

namespace banyan::node {

// One file. add() is for the main worker, and the rest for the background thread.
class MovedKeys::Output {
 public:
  Output(Node& node, const std::string& name)
      : folder_{node.env().files(), node.settings().persistence.directory},
        path_(folder_.path_of(name)) {}

  void add(LeavingKeys keys) {
    const std::scoped_lock lock(mutex_);
    waiting_.push_back(std::move(keys));
  }

  // One sync serves all keys that wait. Only the first error is returned.
  Result<> flush() {
    std::list<LeavingKeys> taken;
    {
      const std::scoped_lock lock(mutex_);
      taken.swap(waiting_);
    }
    if (taken.empty() || has_failed_) return {};
    Result<> written = write(taken);
    has_failed_ = !written;
    return written;
  }

  // An empty name removes the file.
  Result<> close_as(const std::string& name) {
    file_.reset();
    return name.empty() ? folder_.files.remove(path_)
                        : folder_.files.rename(path_, folder_.path_of(name));
  }

 private:
  Result<> write(const std::list<LeavingKeys>& taken) {
    if (file_ == nullptr) {
      TRY(file_, folder_.files.create(path_));
      TRY_DO(folder_.files.sync_directory(folder_.directory));
    }
    for (const LeavingKeys& keys : taken) TRY_DO(file_->write_all(keys.commands));
    return file_->sync();
  }

  const DroppedFiles folder_;
  const std::string path_;
  std::unique_ptr<File> file_;
  bool has_failed_ = false;
  std::mutex mutex_;
  std::list<LeavingKeys> waiting_;
};

// Several nodes may share a directory.
std::string MovedKeys::prefix() const {
  return fmt::format("moved-keys-{}-", member_.state().id.text().substr(0, 8));
}

void MovedKeys::start() {
  const auto names = node_.env().files().list(node_.settings().persistence.directory);
  for (const std::string& name : names.value_or(std::vector<std::string>()))
    if (name.starts_with(prefix())) close(std::make_shared<Output>(node_, name), true);
  node_.migrations().keep = [this](LeavingKeys keys, Task go_on) {
    add(std::move(keys), std::move(go_on));
  };
}

void MovedKeys::add(LeavingKeys keys, Task go_on) {
  constexpr std::size_t kPartBytes = std::size_t{64} << 20, kUnsyncedBytesMax = 1 << 20;
  cluster::SlotSet slots;
  for (const cluster::OpenSlot& open : member_.state().open_slots)
    if (!open.is_importing && open.slot == keys.slot) slots.add(open.slot);
  if (slots.empty()) return go_on();
  std::erase_if(unfinished_, [](const std::weak_ptr<void>& each) { return each.expired(); });
  if (parts_.empty() || (parts_.back().bytes >= kPartBytes && unfinished_.empty()))
    parts_.push_back(
        {std::make_shared<Output>(node_, prefix() + random_hex(node_.env(), 8) + ".resp")});
  if (!keys.continues.expired()) unfinished_.insert(keys.continues);
  Part& part = parts_.back();
  const std::size_t bytes = keys.commands.size();
  part.departures.add(slots, member_.state());
  part.bytes += bytes;
  part.output->add(std::move(keys));
  unsynced_bytes_ += bytes;
  // A background snapshot cannot overtake this write, because the same thread writes it.
  const bool waits =
      node_.settings().persistence.append_only || unsynced_bytes_ > kUnsyncedBytesMax;
  Task when_synced = waits ? std::exchange(go_on, [] {}) : Task([] {});
  const auto written = std::make_shared<Result<>>();
  node_.env().main_loop().offload(
      [written, output = part.output] { *written = output->flush(); },
      [this, written, bytes, when_synced = std::move(when_synced)]() mutable {
        unsynced_bytes_ -= bytes;
        if (!*written)
          node_.logger().warning(
              "Cannot keep a copy of the keys that MIGRATE moves: {}. A loss of power can destroy "
              "them until their target has saved them.",
              written->error().describe());
        when_synced();
      });
  go_on();
}

void MovedKeys::tick() {
  for (Part& part : parts_) {
    part.is_in_doubt |= !part.departures.settle(member_.state()).empty();
    if (part.departures.slots().empty()) close(part.output, part.is_in_doubt);
  }
  parts_.remove_if([](const Part& part) { return part.departures.slots().empty(); });
}

void MovedKeys::close(const std::shared_ptr<Output>& output, bool is_needed) {
  Env& env = node_.env();
  std::string name;
  if (is_needed)
    name = DroppedFiles::new_name("moved-" + random_hex(env, 8) + ".resp", env.unix_ms());
  const auto closed = std::make_shared<Result<>>();
  env.main_loop().offload(
      [=] { *closed = output->close_as(name); },
      [this, closed, name] {
        if (!*closed)
          return node_.logger().warning("Cannot remove or rename a file of moved keys: {}.",
                                        closed->error().describe());
        if (name.empty()) return;
        node_.logger().warning(
            "Keys that MIGRATE has moved are kept in {}, because their target may not have saved "
            "them. If they are missing, replay the file there with redis-cli --pipe.",
            name);
        const Worker::Inside inside(node_.main_worker());
        node_.replication().dropped_writes().on_file(name, 0);
      });
}

cluster::SlotSet MovedKeys::slots() const {
  cluster::SlotSet all;
  for (const Part& part : parts_) all.add_all(part.departures.slots());
  return all;
}

}  // namespace banyan::node
