#include "net/tls_stream.h"

#include <fmt/core.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <algorithm>
#include <array>
#include <cerrno>

#include "base/check.h"
#include "net/tls.h"
#include "net/tls_names.h"

namespace banyan::net {
namespace {

using Status = IoResult::Status;

constexpr Duration kHandshakeTimeMax = 10s;
constexpr std::size_t kRecordBytesMax = SSL3_RT_MAX_PLAIN_LENGTH;
constexpr std::size_t kTurnBytesMax = 1024 * 1024;

// What is left of the pieces that are offered to be sent.
class Offer {
 public:
  explicit Offer(std::span<const Bytes> pieces) : pieces_(pieces) { skip_empty(); }

  bool empty() const { return pieces_.empty(); }

  // Returns how many of these bytes there were.
  std::size_t drop(std::size_t bytes) {
    std::size_t dropped = 0;
    while (dropped < bytes && !empty()) {
      const std::size_t count = std::min(bytes - dropped, first().size());
      dropped += count;
      at_ += count;
      skip_empty();
    }
    return dropped;
  }

  // The next bytes for one record. Small pieces are gathered in `room`.
  Bytes next_record(std::span<char, kRecordBytesMax> room) const {
    if (pieces_.size() == 1 || first().size() >= room.size()) return first().substr(0, room.size());
    std::size_t size = 0;
    for (std::size_t i = 0; i < pieces_.size() && size < room.size(); ++i)
      size += (i == 0 ? first() : pieces_[i]).copy(room.data() + size, room.size() - size);
    return {room.data(), size};
  }

 private:
  Bytes first() const { return pieces_.front().substr(at_); }
  void skip_empty() {
    while (!pieces_.empty() && at_ == pieces_.front().size()) {
      pieces_ = pieces_.subspan(1);
      at_ = 0;
    }
  }

  std::span<const Bytes> pieces_;
  std::size_t at_ = 0;  // in the first one
};

}  // namespace

struct TlsStream::Wire {
  static TlsStream& of(BIO* bio) { return *static_cast<TlsStream*>(BIO_get_data(bio)); }

  static int read(BIO* bio, char* to, int room) {
    const IoResult got = of(bio).socket_.read(to, static_cast<std::size_t>(room));
    of(bio).has_ended_ = got.status == Status::closed;
    return answer(bio, got, BIO_FLAGS_READ);
  }

  static int write(BIO* bio, const char* data, int size) {
    return answer(bio, of(bio).socket_.write({data, static_cast<std::size_t>(size)}),
                  BIO_FLAGS_WRITE);
  }

  static int answer(BIO* bio, const IoResult& result, int direction) {
    BIO_clear_retry_flags(bio);
    if (result.status == Status::ok) return static_cast<int>(result.count);
    if (result.status == Status::closed) return 0;
    if (result.status == Status::would_block)
      BIO_set_flags(bio, direction | BIO_FLAGS_SHOULD_RETRY);
    else
      of(bio).socket_error_ = result.error;
    return -1;
  }

  static long control(BIO* bio, int command, long, void*) {
    if (command == BIO_CTRL_EOF) return of(bio).has_ended_ ? 1 : 0;
    return command == BIO_CTRL_FLUSH ? 1 : 0;  // nothing is held back
  }

  static BIO_METHOD* make_method() {
    BIO_METHOD* const method =
        BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "banyan stream");
    CHECK(method != nullptr && BIO_meth_set_read(method, &read) == 1 &&
          BIO_meth_set_write(method, &write) == 1 && BIO_meth_set_ctrl(method, &control) == 1);
    return method;
  }

  static BIO* make(TlsStream& stream) {
    static const BIO_METHOD* const method = make_method();
    BIO* const bio = BIO_new(method);
    CHECK(bio != nullptr);
    BIO_set_data(bio, &stream);
    BIO_set_init(bio, 1);
    return bio;
  }
};

TlsStream::TlsStream(PollingLoop& loop, StreamHandler& handler, const Address& to,
                     const Address& source)
    : is_client_(true),
      host_(to.host),
      socket_(loop, *this, to, source),
      loop_(&loop),
      handler_(&handler) {}

TlsStream::~TlsStream() {
  if (loop_ != nullptr) end_deadline();
  if (state_ != State::connected || resets_on_close_ || !stuck_.empty()) return;
  SSL_shutdown(session_.get());  // says goodbye, and waits for no answer
  ERR_clear_error();
}

void TlsStream::attach(Loop& loop, StreamHandler& handler) {
  loop_ = &static_cast<PollingLoop&>(loop);
  handler_ = &handler;
  socket_.attach(loop, *this);
  if (state_ == State::handshaking) {
    start_handshake();
  } else if (session_ && SSL_has_pending(session_.get()) == 1) {
    socket_.keep_unread();
  }
}

void TlsStream::detach() {
  end_deadline();
  socket_.detach();
  loop_ = nullptr;
  handler_ = nullptr;
  watches_readable_ = true;
  watches_writable_ = false;
}

// ---- The handshake.

void TlsStream::on_connected() {
  start_handshake();
  go_on_with_handshake();
}

void TlsStream::on_connect_failed(const Error& error) {
  state_ = State::failed;
  handler_->on_connect_failed(error);
}

void TlsStream::start_handshake() {
  deadline_ = loop_->call_after(
      kHandshakeTimeMax, [this] { fail(Error(Errc::timed_out, "the TLS handshake timed out")); });
}

// Forgets the timer, too: the same number may name another one on the next loop.
void TlsStream::end_deadline() { loop_->cancel(std::exchange(deadline_, TimerId::none)); }

void TlsStream::open_session() {
  const TlsContext& context = loop_->tls().context;
  session_ = is_client_ ? context.connect(host_) : context.accept(needs_certificate_);
  if (!session_) return;
  BIO* const wire = Wire::make(*this);
  SSL_set_bio(session_.get(), wire, wire);
}

void TlsStream::go_on_with_handshake() {
  // Not before a client has sent something: one that never does costs next to nothing.
  if (!session_) open_session();
  if (!session_) return fail(Error(Errc::err, "TLS is not configured"));
  const int result = SSL_do_handshake(session_.get());
  if (result != 1) {
    const int reason = SSL_get_error(session_.get(), result);
    if (reason == SSL_ERROR_WANT_READ) return socket_.watch_writable(false);
    if (reason == SSL_ERROR_WANT_WRITE) return socket_.watch_writable(true);
    return fail(handshake_error(reason));
  }
  ERR_clear_error();  // a certificate may have been found only at a second place
  state_ = State::connected;
  end_deadline();
  apply_watches();
  if (SSL_has_pending(session_.get()) == 1) socket_.keep_unread();
  handler_->on_connected();
}

// May destroy this object.
void TlsStream::fail(const Error& why) {
  end_deadline();
  state_ = State::failed;
  socket_.watch_readable(false);
  socket_.watch_writable(false);
  handler_->on_connect_failed(why);
}

Error TlsStream::handshake_error(int reason) {
  std::string text = take_tls_error();
  if (const long verdict = SSL_get_verify_result(session_.get()); verdict != X509_V_OK)
    text += fmt::format(" ({})", X509_verify_cert_error_string(verdict));
  if (reason == SSL_ERROR_SSL && !text.empty()) return Error(Errc::err, std::move(text));
  if (socket_error_ != 0) return Error(Errc::io, os::error_text(socket_error_));
  return Error(Errc::closed, "the peer closed the connection during the TLS handshake");
}

// ---- Events of the socket. What they call may destroy this object.

void TlsStream::on_readable() {
  if (state_ == State::handshaking) return go_on_with_handshake();
  handler_->on_readable();
}

void TlsStream::on_writable() {
  if (state_ == State::handshaking) return go_on_with_handshake();
  if (!std::exchange(read_awaits_room_, false)) return handler_->on_writable();
  apply_watches();
  if (watches_readable_) handler_->on_readable();
}

void TlsStream::watch_readable(bool on) {
  watches_readable_ = on;
  if (state_ != State::connected) return;
  apply_watches();
  if (on && SSL_has_pending(session_.get()) == 1) socket_.keep_unread();
}

void TlsStream::watch_writable(bool on) {
  watches_writable_ = on;
  if (state_ == State::connected) apply_watches();
}

void TlsStream::apply_watches() {
  socket_.watch_readable(watches_readable_);
  socket_.watch_writable(watches_writable_ || read_awaits_room_);
}

// ---- Reading and writing.

IoResult TlsStream::read(char* to, std::size_t room) {
  CHECK(room > 0);
  if (state_ != State::connected) return not_connected();
  std::size_t count = 0;
  while (count < room) {
    std::size_t more = 0;  // of one record at most
    const int result = SSL_read_ex(session_.get(), to + count, room - count, &more);
    if (result != 1) {
      const IoResult why = explain(result);
      if (why.status == Status::would_block) await_room_for_reading();
      if (count == 0) return why;
      if (why.status != Status::would_block) socket_.keep_unread();  // the next read() tells
      return {.count = count};
    }
    count += more;
    if (SSL_has_pending(session_.get()) == 0 && !socket_.has_unread()) return {.count = count};
  }
  if (SSL_has_pending(session_.get()) == 1) socket_.keep_unread();
  return {.count = count};
}

// The peer may ask for new keys, and the answer must leave before anything more can be read.
void TlsStream::await_room_for_reading() {
  if (SSL_want_write(session_.get()) == 0) return;
  read_awaits_room_ = true;
  apply_watches();
}

IoResult TlsStream::write(Bytes data) {
  CHECK(!data.empty());
  return write_pieces({&data, 1});
}

IoResult TlsStream::write_pieces(std::span<const Bytes> pieces) {
  if (state_ != State::connected) return not_connected();
  Offer offer(pieces);
  std::size_t count = offer.drop(ahead_);
  ahead_ -= count;
  std::array<char, kRecordBytesMax> room;
  while (!offer.empty()) {
    if (has_had_its_turn())
      return {.status = count > 0 ? Status::ok : Status::would_block, .count = count};
    const Bytes record = stuck_.empty() ? offer.next_record(room) : Bytes(stuck_);
    std::size_t written = 0;
    const int result = SSL_write_ex(session_.get(), record.data(), record.size(), &written);
    if (result != 1) {
      const IoResult why = explain(result);
      if (why.status == Status::would_block && stuck_.empty()) stuck_ = record;
      return count > 0 ? IoResult{.count = count} : why;
    }
    turn_bytes_ += written;
    if (!stuck_.empty()) std::string().swap(stuck_);
    const std::size_t offered = offer.drop(written);
    ahead_ = written - offered;
    count += offered;
  }
  return {.count = count};
}

bool TlsStream::has_had_its_turn() {
  if (loop_ == nullptr) return false;
  if (const Instant now = loop_->now(); now != turn_) {
    turn_ = now;
    turn_bytes_ = 0;
  }
  return turn_bytes_ >= kTurnBytesMax;
}

// Why OpenSSL has neither read nor written anything.
IoResult TlsStream::explain(int result) {
  const int reason = SSL_get_error(session_.get(), result);
  if (reason == SSL_ERROR_WANT_READ || reason == SSL_ERROR_WANT_WRITE)
    return {.status = Status::would_block};
  if (reason == SSL_ERROR_ZERO_RETURN) return {.status = Status::closed};
  ERR_clear_error();
  state_ = State::failed;  // OpenSSL must not be asked again
  if (socket_error_ == 0) socket_error_ = EPROTO;
  return not_connected();
}

IoResult TlsStream::not_connected() const {
  if (state_ == State::handshaking) return {.status = Status::would_block};
  return {.status = Status::error, .error = socket_error_ != 0 ? socket_error_ : ENOTCONN};
}

CertifiedNames TlsStream::certified_names() const {
  if (state_ != State::connected) return {};
  return net::certified_names(*session_);
}

void TlsStream::reset_on_close(bool on) {
  resets_on_close_ = on;
  socket_.reset_on_close(on);
}

}  // namespace banyan::net
