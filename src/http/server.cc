#include "http/server.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "http/chunked.h"

namespace banyan::http {

class Server::Connection final : private StreamHandler {
 public:
  Connection(Server& server, std::unique_ptr<Stream> stream, std::uint64_t id)
      : number(id), server_(server), stream_(std::move(stream)), peer_(stream_->peer()) {
    stream_->attach(server_.loop_, *this);
    set_timeout(kRequestTime);
  }
  ~Connection() { server_.loop_.cancel(timer_); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void set_place(Connections::iterator place) { place_ = place; }
  // Sends the handler's response to the pending request.
  void answer(const Response& response);
  bool is_stream() const { return is_stream_; }
  // Appends to a stream. This may close the connection and destroy this object.
  void extend(Bytes more);

  const std::uint64_t number;

 private:
  // Each of these may close the connection and destroy this object, and then returns false.
  bool read();
  bool serve();
  bool send();
  bool end() {
    server_.connections_.erase(place_);
    return false;
  }
  void drain();

  void on_readable() override {
    if (read()) (void)serve();
  }
  void on_writable() override {
    if (send()) (void)serve();
  }
  void take_body(Parsed& parsed);
  void take_chunks(Parsed& parsed);
  void ask(const Request& request);
  void write(const Response& response, bool is_head, bool keeps_alive);
  void listen(bool on) {
    if (std::exchange(is_listening_, on) != on) stream_->watch_readable(on);
  }
  // The connection is closed unless this is called again within `time`.
  void set_timeout(Duration time) {
    server_.loop_.cancel(timer_);
    timer_ = server_.loop_.call_after(time, [this] { (void)end(); });
  }

  Server& server_;
  std::unique_ptr<Stream> stream_;
  const Address peer_;
  Connections::iterator place_;
  TimerId timer_ = TimerId::none;
  std::string input_, output_;
  std::optional<ChunkedBody> chunks_;  // their bytes are removed from input_ as they arrive
  std::size_t sent_ = 0;               // the bytes of output_ that have been sent
  // A request that the handler has received but not yet answered.
  struct Question {
    bool is_head, keeps_alive;
  };
  std::optional<Question> question_;
  bool is_asking_ = false;  // inside the handler
  bool is_listening_ = true;
  bool is_waiting_ = false;  // waiting until the socket is writable
  bool is_last_ = false;     // the connection ends with what is in output_
  bool is_stream_ = false;
};

bool Server::Connection::read() {
  std::array<char, 4096> chunk;
  const IoResult got = stream_->read(chunk.data(), chunk.size());
  if (got.status == IoResult::Status::would_block) return false;
  if (got.status != IoResult::Status::ok) return end();
  if (is_stream_) return false;  // a stream takes no further requests
  if (input_.empty()) set_timeout(kRequestTime);
  input_.append(chunk.data(), got.count);
  return true;
}

// Answers the requests that have arrived, one after the other.
bool Server::Connection::serve() {
  while (output_.empty() && !question_ && !is_stream_) {
    Parsed parsed = parse_request(input_);
    if (parsed.outcome == Parsed::Outcome::request) take_body(parsed);
    if (parsed.outcome == Parsed::Outcome::need_more) return true;
    if (parsed.outcome == Parsed::Outcome::error) {
      write({.status = parsed.error, .body = std::string(reason_of(parsed.error)) + '\n'}, false,
            false);
    } else {
      ask(parsed.request);
      input_.erase(0, parsed.consumed);
    }
    if (question_) {
      listen(false);
      return true;
    }
    if (!send()) return false;
  }
  return true;
}

void Server::Connection::take_body(Parsed& parsed) {
  const std::size_t size = parsed.request.body_size;
  if (parsed.request.method != "POST" || server_.body_bytes_max_ == 0) return;
  if (parsed.request.is_chunked) return take_chunks(parsed);
  if (size > server_.body_bytes_max_) {
    parsed = {.outcome = Parsed::Outcome::error, .error = Status::content_too_large};
  } else if (input_.size() - parsed.consumed < size) {
    parsed = {};
  } else {
    parsed.request.body = Bytes(input_).substr(parsed.consumed, size);
    parsed.consumed += size;
  }
}

// A request with a body is the last of its connection, so chunks_ is never used twice.
void Server::Connection::take_chunks(Parsed& parsed) {
  ChunkedBody& chunks = chunks_ ? *chunks_ : chunks_.emplace(server_.body_bytes_max_);
  input_.erase(parsed.consumed, chunks.feed(Bytes(input_).substr(parsed.consumed)));
  if (const std::optional<Status> error = chunks.error()) {
    parsed = {.outcome = Parsed::Outcome::error, .error = *error};
  } else if (chunks.is_complete()) {
    parsed = parse_request(input_);  // erase() may have invalidated the views
    parsed.request.body = chunks.body();
  } else {
    parsed = {};
  }
}

void Server::Connection::ask(const Request& request) {
  const bool is_head = request.method == "HEAD";
  const bool is_post = request.method == "POST" && server_.body_bytes_max_ > 0;
  if (!is_head && !is_post && request.method != "GET")
    return write(
        {.status = Status::method_not_allowed, .body = "This method is not allowed here.\n"}, false,
        request.keeps_alive);
  question_ = {.is_head = is_head, .keeps_alive = request.keeps_alive};
  is_asking_ = true;
  server_.handler_(request, peer_, [&server = server_, id = number](const Response& response) {
    server.answer(id, response);
  });
  is_asking_ = false;
}

void Server::Connection::answer(const Response& response) {
  if (!question_) return;
  const Question question = *std::exchange(question_, std::nullopt);
  write(response, question.is_head, question.keeps_alive);
  if (!is_asking_ && send()) (void)serve();  // inside the handler, serve() continues by itself
}

void Server::Connection::write(const Response& response, bool is_head, bool keeps_alive) {
  output_ = head_of(response, keeps_alive && !response.is_stream, server_.loop_.unix_ms());
  if (!is_head) output_ += response.body;
  is_stream_ = response.is_stream && !is_head;
  is_last_ = !is_stream_ && (!keeps_alive || response.is_stream);
  auto& all = server_.connections_;
  all.splice(all.end(), all, place_);
  set_timeout(kRequestTime);
}

void Server::Connection::extend(Bytes more) {
  if (output_.empty()) set_timeout(kRequestTime);
  output_ += more;
  if (!is_waiting_) (void)send();
}

bool Server::Connection::send() {
  while (sent_ < output_.size()) {
    const IoResult result = stream_->write(Bytes(output_).substr(sent_));
    if (result.status == IoResult::Status::would_block) {
      if (!std::exchange(is_waiting_, true)) {
        listen(false);
        stream_->watch_writable(true);
      }
      return true;
    }
    if (result.status != IoResult::Status::ok) return end();
    sent_ += result.count;
  }
  if (is_last_) {
    drain();
    return end();
  }
  std::string().swap(output_);
  sent_ = 0;
  if (std::exchange(is_waiting_, false)) stream_->watch_writable(false);
  listen(true);
  if (is_stream_) {
    server_.loop_.cancel(timer_);
  } else if (input_.empty()) {
    set_timeout(kIdleTime);
  }
  return true;
}

// Closing a socket with unread bytes, such as a body, would make the kernel reset the connection,
// and the client might lose the response.
void Server::Connection::drain() {
  std::array<char, 4096> chunk;
  for (int i = 0; i < 256; ++i)
    if (stream_->read(chunk.data(), chunk.size()).status != IoResult::Status::ok) return;
}

Server::Server(Loop& loop, Handler handler, std::size_t connections_max)
    : Server(
          loop,
          [handler = std::move(handler)](const Request& request, const Address& peer,
                                         const Answer& answer) { answer(handler(request, peer)); },
          connections_max) {}

Server::Server(Loop& loop, LaterHandler handler, std::size_t connections_max,
               std::size_t body_bytes_max)
    : loop_(loop),
      handler_(std::move(handler)),
      connections_max_(connections_max),
      body_bytes_max_(body_bytes_max) {}

Server::~Server() = default;

void Server::accept(std::unique_ptr<Stream> stream) {
  if (connections_.size() == connections_max_) {
    const auto unused =
        std::ranges::find_if(connections_, [](const auto& each) { return !each->is_stream(); });
    connections_.erase(unused == connections_.end() ? connections_.begin() : unused);
  }
  connections_.push_back(
      std::make_unique<Connection>(*this, std::move(stream), ++last_connection_));
  connections_.back()->set_place(std::prev(connections_.end()));
}

void Server::answer(std::uint64_t connection, const Response& response) {
  for (const auto& each : connections_)
    if (each->number == connection) return each->answer(response);
}

void Server::stream(Bytes more) {
  for (auto next = connections_.begin(); next != connections_.end();) {
    Connection& each = **next++;
    if (each.is_stream()) each.extend(more);
  }
}

void Server::close_all() { connections_.clear(); }

}  // namespace banyan::http
