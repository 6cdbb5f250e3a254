#include "os/thread_pool.h"

#include "os/counted_thread.h"
#include "os/signals.h"

namespace banyan::os {

void ThreadPool::add(Task task) {
  std::unique_lock lock(mutex_);
  if (tasks_.size() >= idle_ && threads_.size() < kThreadsMax && !is_ending_) start_thread();
  if (threads_.empty()) {
    lock.unlock();
    return task();
  }
  tasks_.push_back(std::move(task));
  lock.unlock();
  given_.notify_one();
}

// std::thread would report a failure with an exception.
void ThreadPool::start_thread() {
  const SignalBlock block;
  const auto enter = [](void* pool) -> void* {
    static_cast<ThreadPool*>(pool)->run();
    return nullptr;
  };
  pthread_t thread{};
  if (::pthread_create(&thread, nullptr, enter, this) == 0) threads_.push_back(thread);
}

void ThreadPool::drain() {
  std::unique_lock lock(mutex_);
  is_ending_ = true;
  lock.unlock();
  given_.notify_all();
  for (const pthread_t thread : threads_) ::pthread_join(thread, nullptr);
  lock.lock();
  threads_.clear();
  is_ending_ = false;
}

void ThreadPool::run() {
  ::pthread_setname_np(::pthread_self(), "disk");
  const CountedThread counted;
  std::unique_lock lock(mutex_);
  while (true) {
    ++idle_;
    given_.wait(lock, [this] { return !tasks_.empty() || is_ending_; });
    --idle_;
    if (tasks_.empty()) return;
    Task task = std::move(tasks_.front());
    tasks_.pop_front();
    lock.unlock();
    task();
    task = nullptr;
    lock.lock();
  }
}

}  // namespace banyan::os
