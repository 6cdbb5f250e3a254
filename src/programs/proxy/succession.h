// Succession: another process of this program takes the place of this one, with its listening
// sockets and its clients, which notice nothing.
//
//     serving -> a successor is started -> it serves: clients leave -> none is left, or time is up
//
// How it works  SIGUSR1 starts the program anew, from its file and with the same arguments. The two
//               share a MessageSocket. First the listening sockets and the known scripts go, then,
//               when the successor serves, each client at a moment without a request under way.
// Threads       The main loop's.
//               Only this process can decrypt its connections: those stay, and it ends with them.
// Failure       A successor that does not start changes nothing. Clients that cannot leave
//               within a minute are disconnected.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/kernel_env.h"
#include "os/message_socket.h"
#include "programs/proxy/core/proxy.h"

namespace banyan::proxy {

class Succession final : private net::Source {
 public:
  using Log = std::function<void(const std::string& text)>;

  using Link = std::optional<os::MessageSocket>;  // to the process before or behind this one

  // Of this process, once; before there are threads.
  static Link find_predecessor();
  // `arguments`: of this process, without its name.
  Succession(net::KernelEnv& env, Proxy& proxy, std::vector<std::string> arguments,
             Link predecessor, Log log);
  ~Succession();

  // Before anything listens: gets the sockets of the predecessor, if there is one.
  void inherit();
  // This process serves: a predecessor's clients may come.
  void begin();
  // Ends the process. Until `drain` has passed, clients may finish the requests that they have
  // sent.
  void end(Duration drain);
  bool has_successor() const { return has_successor_; }

 private:
  struct Parcel {
    std::string text;
    std::unique_ptr<Stream> stream;  // of a client; null for a script
  };

  void on_ready(std::uint32_t events) override;
  void watch(std::uint32_t events);
  void start_successor();
  void give_sockets();
  void hand_over();
  void pack_new_scripts();
  void pack(Bytes text, std::unique_ptr<Stream> stream);
  void send_parcels();
  void stay_with_encrypted();
  void take_parcels();
  void end_link();

  net::KernelEnv& env_;
  Proxy& proxy_;
  const std::vector<std::string> command_;
  const Log log_;
  Link link_;
  net::SourceId id_ = net::SourceId::none;
  std::uint32_t watched_ = 0;
  std::int64_t successor_ = 0;  // its process
  bool has_successor_ = false;  // which serves
  bool has_left_ = false;       // the last client
  std::deque<Parcel> leaving_;
  std::uint64_t scripts_packed_ = 0;  // see Scripts::since()
  std::string arriving_;              // the parts of a script or a client
};

}  // namespace banyan::proxy
