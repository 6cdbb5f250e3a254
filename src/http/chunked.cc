#include "http/chunked.h"

#include <charconv>

namespace banyan::http {

std::size_t ChunkedBody::feed(Bytes input) {
  std::size_t at = 0;
  while (at < input.size() && !error_ && !is_complete()) {
    if (state_ == State::data) {
      const Bytes data = input.substr(at, missing_);
      body_ += data;
      at += data.size();
      missing_ -= data.size();
      if (missing_ == 0) state_ = State::end_of_data;
      continue;
    }
    line_ += input[at++];
    if (line_.ends_with("\r\n")) {
      on_line(Bytes(line_).substr(0, line_.size() - 2));
      line_.clear();
    } else if (line_.ends_with('\n') || line_.size() > kHeadBytesMax) {
      error_ = Status::bad_request;  // a proxy might not take a bare LF for the end of the line
    }
  }
  return at;
}

void ChunkedBody::on_line(Bytes line) {
  if (state_ == State::size) {
    on_size(line);
  } else if (line.empty()) {
    state_ = state_ == State::trailer ? State::complete : State::size;
  } else if (state_ == State::trailer) {
    skip(line.size());
  } else {
    error_ = Status::bad_request;  // the chunk is longer than its size says
  }
}

void ChunkedBody::on_size(Bytes line) {
  const auto number = std::from_chars(line.data(), line.data() + line.size(), missing_, 16);
  const Bytes extension = trim(line.substr(static_cast<std::size_t>(number.ptr - line.data())));
  if (number.ec == std::errc::invalid_argument || !(extension.empty() || extension[0] == ';')) {
    error_ = Status::bad_request;
  } else if (number.ec != std::errc() || missing_ > bytes_max_ - body_.size()) {
    error_ = Status::content_too_large;
  } else {
    skip(extension.size());
    state_ = missing_ == 0 ? State::trailer : State::data;
  }
}

void ChunkedBody::skip(std::size_t count) {
  skipped_ += count;
  if (skipped_ > kHeadBytesMax) error_ = Status::headers_too_large;
}

}  // namespace banyan::http
