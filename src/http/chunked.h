// ChunkedBody: decodes the body of a request that has "Transfer-Encoding: chunked".
//
// Invariants   The result does not depend on how the input is split into pieces, errors included.
//              Each byte is looked at once. Extensions of chunks and trailers are skipped; together
//              they have at most kHeadBytesMax bytes.
// Threads      None.
// Failure      error() is the status to answer with. The rest of the input must then be ignored.
#pragma once

#include <optional>
#include <string>

#include "http/request.h"

namespace banyan::http {

class ChunkedBody {
 public:
  // `bytes_max` limits the decoded body.
  explicit ChunkedBody(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns how many bytes of `input` it has taken: all of them, unless the body ends or is wrong.
  std::size_t feed(Bytes input);

  bool is_complete() const { return state_ == State::complete; }
  std::optional<Status> error() const { return error_; }
  const std::string& body() const { return body_; }

 private:
  enum class State : std::uint8_t { size, data, end_of_data, trailer, complete };

  void on_line(Bytes line);
  void on_size(Bytes line);
  void skip(std::size_t count);

  std::size_t bytes_max_;
  State state_ = State::size;
  std::optional<Status> error_;
  std::string line_, body_;
  std::size_t missing_ = 0;  // bytes left in the current chunk
  std::size_t skipped_ = 0;
};

}  // namespace banyan::http
