// TlsStream: the Stream of env.h over a KernelStream, encrypted by OpenSSL.
//
//     accepted:  handshaking -> connected | failed     from the first attach() on
//     connect(): handshaking -> connected | failed     first without, then with TLS
//
// Vocabulary   A *record* is what TLS encrypts at once: 16 KiB at most.
// Invariants   What was written has been given to the kernel, so nothing is lost when the stream is
//              destroyed. For that, a record for which the kernel has no room stays *stuck*, and
//              its bytes count as unwritten. The owner must offer them again, as any Stream's, but
//              may offer fewer of them or hold them back: then some are sent *ahead*.
//              OpenSSL reads ahead of the owner. The stream has itself reminded of what is left.
//              A peer that reads as fast as we encrypt gets only a share of each turn of the loop.
// Threads      The loop's; before attach() and after detach(), any one thread.
// Failure      A handshake that fails, or takes too long, is told by on_connect_failed(), also for
//              accepted streams. Afterwards, read() and write() tell.
#pragma once

#include "net/kernel_stream.h"
#include "net/tls_context.h"

namespace banyan::net {

class TlsStream final : public Stream, private StreamHandler {
 public:
  // An accepted connection: the first attach() begins the handshake.
  TlsStream(os::Descriptor socket, Endpoint peer) : socket_(std::move(socket), std::move(peer)) {}
  // Starts connecting.
  TlsStream(PollingLoop& loop, StreamHandler& handler, const Address& to, const Address& source);
  ~TlsStream() override;

  // Before the handshake with an accepted client: see ListenOptions::needs_certificate.
  void require_certificate() { needs_certificate_ = true; }

  void attach(Loop& loop, StreamHandler& handler) override;
  void set_handler(StreamHandler& handler) override { handler_ = &handler; }
  void detach() override;
  IoResult read(char* to, std::size_t room) override;             // room > 0
  IoResult write(Bytes data) override;                            // not empty
  IoResult write_pieces(std::span<const Bytes> pieces) override;  // not all empty
  void watch_readable(bool on) override;
  void watch_writable(bool on) override;
  Address local() const override { return socket_.local(); }
  Address peer() const override { return socket_.peer(); }
  int descriptor() const override { return socket_.descriptor(); }
  bool is_encrypted() const override { return true; }
  CertifiedNames certified_names() const override;
  Duration unacknowledged_for() const override { return socket_.unacknowledged_for(); }
  void set_keep_alive(std::chrono::seconds interval) override { socket_.set_keep_alive(interval); }
  void set_no_delay(bool on) override { socket_.set_no_delay(on); }
  void reset_on_close(bool on) override;
  bool was_reset() override { return socket_.was_reset(); }

 private:
  enum class State : std::uint8_t { handshaking, connected, failed };
  struct Wire;  // how OpenSSL reads and writes the socket

  bool is_client() const override { return handler_ != nullptr && handler_->is_client(); }
  void on_connected() override;
  void on_readable() override;
  void on_writable() override;
  void on_connect_failed(const Error& error) override;

  void start_handshake();
  void end_deadline();
  void open_session();
  void go_on_with_handshake();
  void fail(const Error& why);
  Error handshake_error(int reason);
  IoResult explain(int result);
  void await_room_for_reading();
  IoResult not_connected() const;
  bool has_had_its_turn();
  void apply_watches();

  const bool is_client_ = false;
  const std::string host_;  // that was connected to
  bool needs_certificate_ = false;
  KernelStream socket_;
  PollingLoop* loop_ = nullptr;
  StreamHandler* handler_ = nullptr;
  State state_ = State::handshaking;
  bool watches_readable_ = true, watches_writable_ = false;  // as the owner wants it
  bool read_awaits_room_ = false;  // to read on, OpenSSL must first answer the peer
  bool has_ended_ = false;         // the peer has closed the socket
  bool resets_on_close_ = false;
  int socket_error_ = 0;
  std::string stuck_;  // the text of a record for which the kernel has had no room
  std::size_t ahead_ = 0;
  Instant turn_{};
  std::size_t turn_bytes_ = 0;  // written in that turn
  TimerId deadline_ = TimerId::none;
  TlsSession session_;
};

}  // namespace banyan::net
