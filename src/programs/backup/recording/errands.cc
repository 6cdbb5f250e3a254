#include "programs/backup/recording/errands.h"

#include "os/signals.h"

namespace banyan::backup {

Errands::Errands(Loop& loop) : loop_(loop) {
  const os::SignalBlock block;
  thread_ = std::thread([this] { run(); });
}

Errands::~Errands() {
  push(nullptr);
  thread_.join();
}

void Errands::push(Task work) {
  const std::scoped_lock lock(mutex_);
  works_.push_back(std::move(work));
  has_news_.notify_one();
}

void Errands::run() {
  while (true) {
    std::unique_lock lock(mutex_);
    has_news_.wait(lock, [this] { return !works_.empty(); });
    Task work = std::move(works_.front());
    works_.pop_front();
    lock.unlock();
    if (!work) return;
    work();
  }
}

}  // namespace banyan::backup
