#include "programs/proxy/succession.h"

#include <fmt/core.h>
#include <unistd.h>

#include "base/number.h"
#include "base/too_old.h"
#include "net/kernel_listener.h"
#include "net/passed_stream.h"
#include "os/daemon.h"
#include "os/program.h"
#include "programs/proxy/core/drain.h"
#include "programs/proxy/sessions/session_handover.h"

namespace banyan::proxy {
namespace {

using Status = os::MessageSocket::Status;

constexpr const char* kVariable = "BANYAN_PREDECESSOR";
constexpr int kPredecessorTimeoutMs = 10'000;
constexpr Duration kTimeToLeave = 60s, kLeavingCheck = 20ms;
constexpr std::size_t kClientsPerTurn = 256;
// The most new clients until the successor serves.
constexpr std::uint64_t kClientsMeanwhile = 1'000'000;
// The first byte of a message gives its kind.
constexpr char kSocket = 'S', kLastSocket = 'L', kServes = 'R', kClient = 'C';
constexpr char kScriptPart = 'P', kScriptEnd = 'E', kClientPart = 'Q', kTopology = 'T';
// A larger script, or state of a client, is sent in several messages.
constexpr std::size_t kPartBytes = 176UL * 1024;
// The topologies are sent before the successor reads, so they must fit into the socket's buffer.
constexpr std::size_t kTopologyBytesMax = 16UL * 1024;
static_assert(kPartBytes < os::MessageSocket::kBytesMax);

std::vector<std::string> command_of(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), os::invoked_path());
  return arguments;
}

}  // namespace

Succession::Link Succession::find_predecessor() {
  return os::MessageSocket::take_legacy(kVariable);
}

Succession::Succession(net::KernelEnv& env, Proxy& proxy, std::vector<std::string> arguments,
                       Link predecessor, Log log)
    : env_(env),
      proxy_(proxy),
      command_(command_of(std::move(arguments))),
      log_(std::move(log)),
      parent_(::getppid()),
      link_(std::move(predecessor)) {}

Succession::~Succession() { end_link(); }

void Succession::end_link() {
  if (!link_) return;
  env_.main_loop().poller().dismiss(std::exchange(id_, net::SourceId::none));
  watched_ = 0;
  link_.reset();
}

void Succession::watch(std::uint32_t events) {
  net::Poller& poller = env_.main_loop().poller();
  if (id_ == net::SourceId::none) id_ = poller.enroll(*this);
  (void)poller.watch(id_, link_->descriptor(), std::exchange(watched_, events), events);
}

// ---- In the successor.

void Succession::inherit() {
  env_.on_signal(Signal::user1, [this] { start_successor(); });
  if (!link_) return;
  os::MessageSocket::Message message;
  while (link_->wait(kPredecessorTimeoutMs) && link_->receive(message) == Status::ok) {
    if (message.text[0] == kLastSocket)
      return proxy_.count_clients_from(parse_unsigned(Bytes(message.text).substr(1)).value_or(0));
    if (message.text[0] == kTopology)
      proxy_.topologies().adopt(Bytes(message.text).substr(1));
    else
      env_.main_loop().listening().inherited[message.text.substr(1)] =
          std::move(message.descriptor);
  }
  link_.reset();  // the predecessor has gone
}

void Succession::begin() {
  // Closes those of addresses that are no longer configured.
  env_.main_loop().listening().inherited.clear();
  // The supervisor is told first. A predecessor without clients exits as soon as it hears from us,
  // and systemd ends the service if the process that it knows as the main one exits.
  (void)os::notify_supervisor(fmt::format("READY=1\nMAINPID={}", env_.process_id()));
  if (!link_) return;
  (void)link_->send(std::string(1, kServes));
  watch(EPOLLIN);
}

void Succession::receive_messages() {
  os::MessageSocket::Message message;
  for (std::size_t i = 0; i < kClientsPerTurn; ++i) {
    const Status status = link_->receive(message);
    if (status == Status::again) return;
    if (status == Status::ended) {
      end_link();
      if (std::exchange(is_replacement_due_, false)) start_successor();
      return;
    }
    const char kind = message.text[0];
    arriving_ += Bytes(message.text).substr(1);
    if (kind == kScriptPart || kind == kClientPart) continue;
    const std::string text = std::exchange(arriving_, {});
    if (kind == kScriptEnd) proxy_.main_worker().remember_script(text);
    if (kind == kClient && message.descriptor.is_open())
      take_client(text, net::make_passed_stream(std::move(message.descriptor)));
  }
}

// Nothing shows the version of a predecessor before its first client, when it no longer serves.
void Succession::take_client(const std::string& state, std::unique_ptr<Stream> stream) {
  if (!is_described_by_old_release(state)) return proxy_.resume(state, std::move(stream));
  if (!std::exchange(has_refused_clients_, true))
    log_(too_old(fmt::format("disconnecting the clients of the predecessor: process {}", parent_)));
}

// ---- In the predecessor.

void Succession::start_successor() {
  if (successor_ != 0 || is_ending_)
    return log_("ignoring SIGUSR1, because this process is already being replaced or ended");
  is_replacement_due_ = link_.has_value();
  if (is_replacement_due_)
    return log_("this process will be replaced when its predecessor has handed over all clients");
  auto ends = os::MessageSocket::make_pair();
  if (!ends)
    return log_("cannot start a successor process: " + std::string(ends.error().describe()));
  os::forget_program_ends();  // we may outlive the successor
  const Result<std::int64_t> process =
      os::start_program(command_, {.descriptor = ends->second.descriptor(), .variable = kVariable});
  if (!process)
    return log_("cannot start a successor process: " + std::string(process.error().describe()));
  successor_ = *process;
  link_ = std::move(ends->first);
  give_sockets();
  scripts_packed_ = 0;
  pack_new_scripts();
  send_messages();
}

// Clients go on sending the digests of scripts that they have loaded through this process.
void Succession::pack_new_scripts() {
  const Scripts& scripts = proxy_.main_worker().scripts();
  for (const Bytes text : scripts.since(std::exchange(scripts_packed_, scripts.count_ever())))
    pack(text, nullptr);
}

// Packs the state of a client if there is a `stream`, and a script otherwise.
void Succession::pack(Bytes text, std::unique_ptr<Stream> stream) {
  const char part = stream ? kClientPart : kScriptPart, end = stream ? kClient : kScriptEnd;
  for (; text.size() > kPartBytes; text.remove_prefix(kPartBytes))
    leaving_.push_back({part + std::string(text.substr(0, kPartBytes)), nullptr});
  leaving_.push_back({end + std::string(text), std::move(stream)});
}

void Succession::give_sockets() {
  for (const auto& [address, listener] : env_.main_loop().listening().open)
    (void)link_->send(kSocket + address, listener->descriptor());
  // The beginning of a topology is enough to find the rest.
  for (const std::string& text : proxy_.topologies().pack())
    (void)link_->send(kTopology + text.substr(0, kTopologyBytesMax));
  (void)link_->send(kLastSocket + std::to_string(proxy_.last_client() + kClientsMeanwhile));
}

void Succession::hand_over() {
  has_successor_ = true;
  log_(fmt::format("process {} serves from now on; handing the clients over to it; it runs {}",
                   successor_, command_[0]));
  for (const auto& [address, listener] : env_.main_loop().listening().open) listener->retire();
  env_.main_loop().call_after(kTimeToLeave, [this] { stay_with_encrypted(); });
  proxy_.hand_over(
      [this](const std::string& state, std::unique_ptr<Stream> stream) {
        pack_new_scripts();
        pack(state, std::move(stream));
        send_messages();
      },
      [this] {
        has_left_ = true;
        pack_new_scripts();
        send_messages();
      });
}

// A second signal ends the wait.
void Succession::end(Duration drain) {
  if (std::exchange(is_signalled_, true)) return env_.stop(0);
  wind_up(drain, 0);
}

// The clients that have not moved yet may still be owed replies.
void Succession::on_successor_gone() { wind_up(proxy_.main_worker().common().operation.drain, 1); }

// The last quarter of the time is kept for the requests of the clients that have not left by
// themselves.
void Succession::wind_up(Duration drain, int status) {
  if (std::exchange(is_ending_, true)) return;
  status_ = status;
  if (drain == 0us) return env_.stop(status_);
  end_link();
  leaving_.clear();
  if (has_successor_) proxy_.keep_clients();
  env_.main_loop().call_after(drain, [this] { env_.stop(status_); });
  const Instant deadline = env_.main_loop().now() + drain * 3 / 4;
  begin_drain(proxy_.main_worker(), deadline, [this, deadline] { close_clients_by(deadline); });
}

// Closes the remaining connections when the clients that can move have left, or at the deadline.
void Succession::close_clients_by(Instant deadline) {
  wait_for_clients(deadline, [this] {
    proxy_.stop_listening();
    close_all_clients(proxy_.main_worker(),
                      [this] { wait_for_clients(Instant::max(), [this] { env_.stop(status_); }); });
  });
}

void Succession::wait_for_clients(Instant deadline, const std::function<void()>& then) {
  count_leaving_clients(proxy_.main_worker(), [this, deadline, then](std::size_t count) {
    Loop& loop = env_.main_loop();
    if (count == 0 || loop.now() >= deadline) return then();
    loop.call_after(kLeavingCheck, [this, deadline, then] { wait_for_clients(deadline, then); });
  });
}

void Succession::stay_with_encrypted() {
  if (is_ending_) return;
  end_link();  // the successor can now be replaced itself
  leaving_.clear();
  proxy_.end_hand_over();
}

void Succession::send_messages() {
  if (!link_) leaving_.clear();
  while (!leaving_.empty()) {
    const OutgoingMessage& outgoing = leaving_.front();
    const Status status =
        link_->send(outgoing.text, outgoing.stream ? outgoing.stream->descriptor() : -1);
    if (status == Status::again) return watch(EPOLLIN | EPOLLOUT);
    if (status == Status::ended && !has_successor_) break;  // on_ready() will notice this too
    if (status == Status::ended) return on_successor_gone();
    leaving_.pop_front();
  }
  if (link_) watch(EPOLLIN);
  if (has_left_) env_.stop(status_);
}

void Succession::on_ready(std::uint32_t events) {
  if (successor_ == 0) return receive_messages();
  if ((events & EPOLLOUT) != 0) {
    send_messages();
    if (has_successor_) return;
  }
  os::MessageSocket::Message message;
  const Status status = link_->receive(message);
  if (status == Status::ok && message.text[0] == kServes) return hand_over();
  if (status != Status::ended) return;
  // The successor has died with the sockets and clients that it had.
  if (has_successor_) return on_successor_gone();
  log_("the successor did not start; this process continues to serve");
  successor_ = 0;
  leaving_.clear();
  end_link();
}

}  // namespace banyan::proxy
