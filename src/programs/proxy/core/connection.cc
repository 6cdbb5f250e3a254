#include "programs/proxy/core/connection.h"

#include <utility>

#include <fmt/core.h>

#include "base/check.h"

namespace banyan::proxy {

Connection::Connection(WorkerContext& worker, Session& session, std::unique_ptr<Stream> stream,
                       std::uint64_t id)
    : worker_(worker), stream_(std::move(stream)), entry_{.session = &session} {
  CHECK(is_open());
  facts_.id = id;
  facts_.since = facts_.last_request = worker_.loop().now();
  if (worker_.timing() != nullptr) facts_.timed_address = address();
}

void Connection::close() {
  CHECK(is_open());
  worker_.loop().cancel(delivery_check_);
  stream_.reset();
  worker_.agenda().retire(entry_);
}

std::unique_ptr<Stream> Connection::detach() {
  CHECK(is_open() && unsent() == 0);
  stream_->detach();
  worker_.agenda().retire(entry_);
  return std::move(stream_);
}

const Stream& Connection::stream() const {
  CHECK(is_open());
  return *stream_;
}

std::string Connection::address() const { return stream_ ? stream_->peer().to_string() : ""; }

std::string Connection::local_address() const {
  return stream_ ? stream_->local().to_string() : "";
}

void Connection::listen(bool on) {
  is_listening_ = on;
  stream_->watch_readable(on);
}

Connection::Written Connection::write_output() {
  while (sent_ < output_.size()) {
    const IoResult done = stream_->write(Bytes(output_).substr(sent_));
    if (done.status == IoResult::Status::would_block) {
      if (sent_ > output_.size() / 2) {
        output_.erase(0, sent_);
        sent_ = 0;
      }
      is_output_full_ = true;
      return Written::partly;
    }
    if (done.status != IoResult::Status::ok) return Written::failed;
    sent_ += done.count;
  }
  return Written::all;
}

void Connection::clear_output() {
  sent_ = 0;
  is_output_full_ = false;
  if (output_.capacity() >= kSmallestBuffer) worker_.give_back_buffer(std::exchange(output_, {}));
  stream_->watch_writable(false);
}

void Connection::end_later() {
  is_ending_ = true;
  expect_to_send();
}

// The kernel has no event for this.
bool Connection::finish_sending() {
  constexpr Duration kDeliveryCheck = 20ms;
  CHECK(is_ending_ && unsent() == 0);
  if (worker_.common().finish_sending(*stream_)) return true;
  worker_.loop().cancel(delivery_check_);
  delivery_check_ = worker_.loop().call_after(kDeliveryCheck, [this] { expect_to_send(); });
  return false;
}

void Connection::evict(Bytes reason) {
  if (std::exchange(is_evicted_, true)) return;
  worker_.common().env.write_log_line(
      fmt::format("banyan-proxy: disconnecting client {}: {}\n", address(), reason));
  std::string().swap(output_);
  sent_ = 0;
  is_ending_ = true;
  expect_to_send();
}

}  // namespace banyan::proxy
