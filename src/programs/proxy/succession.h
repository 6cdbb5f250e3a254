// Succession: replaces this process with a new process of the same program. The new process takes
// over the listening sockets and the clients, which do not notice the change.
//
//     serving -> a successor is started -> it serves: clients leave -> none is left, or time is up
//
// How it works  SIGUSR1 starts the program that its path names now, with the same arguments. The
//               two processes share a MessageSocket. The listening sockets, the topologies and the
//               known scripts are sent first. Once the successor serves, each client is sent at a
//               moment when it has no request in progress. Only this process can decrypt its TLS
//               connections, so those stay here, and the process exits when they have ended.
// Threads       Only the main loop's thread uses it.
// Failure       If the successor does not start, nothing changes. Clients without TLS that cannot
//               leave within a minute are disconnected, and so are those of a predecessor that is
//               too old.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/kernel_env.h"
#include "os/message_socket.h"
#include "programs/proxy/sessions/proxy.h"

namespace banyan::proxy {

class Succession final : private net::Source {
 public:
  using Log = std::function<void(const std::string& text)>;

  using Link = std::optional<os::MessageSocket>;  // to the predecessor or the successor

  // Returns the link to this process's predecessor, if any. Call it once, before any thread starts.
  static Link find_predecessor();
  // `arguments` are those of this process, without the program's name.
  Succession(net::KernelEnv& env, Proxy& proxy, std::vector<std::string> arguments,
             Link predecessor, Log log);
  ~Succession();

  // Receives the sockets of the predecessor, if there is one. Call it before anything listens.
  void inherit();
  // Announces that this process serves, so that a predecessor can send its clients.
  void begin();
  // Ends the process. Until `drain` has passed, clients may leave by themselves (core/drain.h), or
  // finish the requests that they have sent.
  void end(Duration drain);
  bool has_successor() const { return has_successor_; }

 private:
  struct OutgoingMessage {
    std::string text;
    std::unique_ptr<Stream> stream;  // the client's connection; null for a script
  };

  void on_ready(std::uint32_t events) override;
  void watch(std::uint32_t events);
  void start_successor();
  void give_sockets();
  void hand_over();
  void pack_new_scripts();
  void pack(Bytes text, std::unique_ptr<Stream> stream);
  void send_messages();
  void on_successor_gone();
  void wind_up(Duration drain, int status);
  void close_clients_by(Instant deadline);
  void wait_for_clients(Instant deadline, const std::function<void()>& then);
  void stay_with_encrypted();
  void receive_messages();
  void take_client(const std::string& state, std::unique_ptr<Stream> stream);
  void end_link();

  net::KernelEnv& env_;
  Proxy& proxy_;
  const std::vector<std::string> command_;
  const Log log_;
  const std::int64_t parent_;  // the process id of the predecessor, if there is one
  Link link_;
  net::SourceId id_ = net::SourceId::none;
  std::uint32_t watched_ = 0;
  std::int64_t successor_ = 0;  // the process id of the successor
  bool has_successor_ = false;  // the successor has begun to serve
  bool has_left_ = false;       // the last client has left
  bool is_ending_ = false;      // end() has been called
  bool is_signalled_ = false, has_refused_clients_ = false;
  int status_ = 0;                   // with which the process exits
  bool is_replacement_due_ = false;  // SIGUSR1 came while the predecessor still had clients
  std::deque<OutgoingMessage> leaving_;
  std::uint64_t scripts_packed_ = 0;  // see Scripts::since()
  std::string arriving_;              // the parts of a script or client received so far
};

}  // namespace banyan::proxy
