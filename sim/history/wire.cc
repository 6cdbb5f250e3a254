#include "sim/history/wire.h"

#include <array>

namespace banyan::sim {

void Wire::connect(const Address& to) {
  close();
  stream_ = loop_.connect(to, *this);
}

void Wire::close() {
  stream_.reset();
  unsent_.clear();
  is_connected_ = false;
}

void Wire::send(Bytes bytes) {
  unsent_ += bytes;
  if (is_connected_) flush();
}

void Wire::on_connected() {
  is_connected_ = true;
  stream_->set_no_delay(true);
  flush();
}

void Wire::on_connect_failed(const Error&) {
  close();
  on_end();
}

void Wire::on_readable() {
  std::array<char, 65536> chunk;
  const IoResult result = stream_->read(chunk.data(), chunk.size());
  if (result.status == IoResult::Status::would_block) return;
  if (result.status == IoResult::Status::ok) return on_bytes({chunk.data(), result.count});
  close();
  on_end();
}

void Wire::flush() {
  while (!unsent_.empty()) {
    const IoResult result = stream_->write(unsent_);
    if (result.status != IoResult::Status::ok) break;
    unsent_.erase(0, result.count);
  }
  stream_->watch_writable(!unsent_.empty());
}

}  // namespace banyan::sim
