#include "node/log/compressed_stream.h"

#include <zstd.h>

#include <cerrno>

#include "base/check.h"

namespace banyan::node {
namespace {

// Passes everything on, in both directions.
class WrappedStream : public Stream, protected StreamHandler {
 public:
  explicit WrappedStream(CompressedLink link)
      : socket_(std::move(link.socket)),
        loop_(link.loop),
        handler_(&link.handler),
        wire_bytes_(link.wire_bytes) {
    socket_->set_handler(*this);
  }

  void attach(Loop&, StreamHandler&) override { CHECK(false); }
  void detach() override { CHECK(false); }
  void set_handler(StreamHandler& handler) override { handler_ = &handler; }
  IoResult read(char* to, std::size_t room) override { return socket_->read(to, room); }
  IoResult write(Bytes data) override { return write_pieces({&data, 1}); }
  IoResult write_pieces(std::span<const Bytes> pieces) override {
    return socket_->write_pieces(pieces);
  }
  void watch_readable(bool on) override { socket_->watch_readable(on); }
  void watch_writable(bool on) override { socket_->watch_writable(on); }
  Address local() const override { return socket_->local(); }
  Address peer() const override { return socket_->peer(); }
  int descriptor() const override { return socket_->descriptor(); }
  bool is_encrypted() const override { return socket_->is_encrypted(); }
  Duration unacknowledged_for() const override { return socket_->unacknowledged_for(); }
  void set_keep_alive(std::chrono::seconds interval) override { socket_->set_keep_alive(interval); }
  void set_no_delay(bool on) override { socket_->set_no_delay(on); }
  void reset_on_close(bool on) override { socket_->reset_on_close(on); }

 protected:
  void on_readable() override { handler_->on_readable(); }
  void on_writable() override { handler_->on_writable(); }

  std::unique_ptr<Stream> socket_;
  Loop& loop_;
  StreamHandler* handler_;
  std::uint64_t& wire_bytes_;
};

class CompressingStream final : public WrappedStream {
 public:
  CompressingStream(CompressedLink link, CompressorAccount account)
      : WrappedStream(std::move(link)),
        account_(std::move(account)),
        unsent_(std::string(kCompressionMark) + "\r\n") {
    constexpr int kFastestLevel = 1;
    CHECK(context_ != nullptr);
    CHECK(!ZSTD_isError(
        ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, kFastestLevel)));
  }

  IoResult write_pieces(std::span<const Bytes> pieces) override {
    constexpr std::size_t kAtOnceMax = 128UL * 1024;  // takes about 0.3 ms
    if (const IoResult sent = send(); sent.status != IoResult::Status::ok) return sent;
    std::size_t taken = 0;
    account_.charge.measure(account_.thread, [&] {
      for (const Bytes piece : pieces) {
        const Bytes part = piece.substr(0, kAtOnceMax - taken);
        compress(part, ZSTD_e_continue);
        taken += part.size();
      }
      compress({}, ZSTD_e_flush);
    });
    const IoResult sent = send();
    const bool has_failed =
        sent.status != IoResult::Status::ok && sent.status != IoResult::Status::would_block;
    return has_failed ? sent : IoResult{.count = taken};
  }
  void watch_writable(bool on) override {
    is_watched_ = on;
    socket_->watch_writable(on || is_blocked_);
  }

 private:
  void compress(Bytes bytes, ZSTD_EndDirective directive) {
    ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
    for (bool is_done = false; !is_done;) {
      const std::size_t old = unsent_.size(), room = ZSTD_CStreamOutSize();
      unsent_.resize_and_overwrite(old + room, [&](char* data, std::size_t) {
        ZSTD_outBuffer out{data + old, room, 0};
        const std::size_t left = ZSTD_compressStream2(context_.get(), &out, &in, directive);
        CHECK(!ZSTD_isError(left));
        is_done = in.pos == in.size && (directive == ZSTD_e_continue || left == 0);
        return old + out.pos;
      });
    }
  }
  // The result is ok if nothing is left to send.
  IoResult send() {
    IoResult result;
    while (!unsent_.empty() && (result = socket_->write(unsent_)).status == IoResult::Status::ok) {
      wire_bytes_ += result.count;
      unsent_.erase(0, result.count);
    }
    const bool is_blocked = result.status == IoResult::Status::would_block;
    if (std::exchange(is_blocked_, is_blocked) != is_blocked) watch_writable(is_watched_);
    return result;
  }
  void on_writable() override {
    if (send().status != IoResult::Status::would_block && is_watched_) handler_->on_writable();
  }

  CompressorAccount account_;
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context_{ZSTD_createCCtx(), ZSTD_freeCCtx};
  std::string unsent_;
  bool is_watched_ = false, is_blocked_ = false;
};

class DecompressingStream final : public WrappedStream {
 public:
  DecompressingStream(CompressedLink link, Bytes received)
      : WrappedStream(std::move(link)), received_(received) {
    constexpr int kWindowLogMax = 23;  // a primary cannot make us allocate more than 8 MiB
    CHECK(context_ != nullptr);
    CHECK(
        !ZSTD_isError(ZSTD_DCtx_setParameter(context_.get(), ZSTD_d_windowLogMax, kWindowLogMax)));
    remind();
  }
  ~DecompressingStream() override { loop_.cancel(reminder_); }
  DecompressingStream(const DecompressingStream&) = delete;
  DecompressingStream& operator=(const DecompressingStream&) = delete;

  IoResult read(char* to, std::size_t room) override {
    constexpr std::size_t kReadBytes = 64UL * 1024;
    while (true) {
      ZSTD_inBuffer in{received_.data(), received_.size(), decoded_};
      ZSTD_outBuffer out{to, room, 0};
      if (may_have_more_ && ZSTD_isError(ZSTD_decompressStream(context_.get(), &out, &in)))
        return {.status = IoResult::Status::error, .error = EBADMSG};
      decoded_ = in.pos;
      may_have_more_ = in.pos < in.size || out.pos == room;
      remind();
      if (out.pos > 0) return {.count = out.pos};
      if (may_have_more_) continue;
      IoResult got;
      received_.resize_and_overwrite(kReadBytes, [&](char* data, std::size_t) {
        got = socket_->read(data, kReadBytes);
        return got.status == IoResult::Status::ok ? got.count : 0;
      });
      decoded_ = 0;
      if (got.status != IoResult::Status::ok) return got;
      wire_bytes_ += got.count;
      may_have_more_ = true;
    }
  }
  void watch_readable(bool on) override {
    is_watched_ = on;
    socket_->watch_readable(on);
    remind();
  }

 private:
  // The socket is not readable for what has already been taken from it.
  void remind() {
    if (!may_have_more_ || !is_watched_ || reminder_ != TimerId::none) return;
    reminder_ = loop_.call_after(Duration{0}, [this] {
      reminder_ = TimerId::none;
      if (!may_have_more_ || !is_watched_) return;
      handler_->on_readable();  // which may destroy this object
    });
  }

  std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context_{ZSTD_createDCtx(), ZSTD_freeDCtx};
  std::string received_;
  std::size_t decoded_ = 0;
  bool may_have_more_ = true, is_watched_ = true;
  TimerId reminder_ = TimerId::none;
};

}  // namespace

std::unique_ptr<Stream> compress_writes(CompressedLink link, CompressorAccount account) {
  return std::make_unique<CompressingStream>(std::move(link), std::move(account));
}

std::unique_ptr<Stream> decompress_reads(CompressedLink link, Bytes received) {
  return std::make_unique<DecompressingStream>(std::move(link), received);
}

}  // namespace banyan::node
