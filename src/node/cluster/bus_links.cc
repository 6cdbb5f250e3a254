#include "node/cluster/bus_links.h"

#include <system_error>

#include "base/check.h"
#include "base/spare_room.h"
#include "protocols/cluster/packed.h"

namespace banyan::node {

using cluster::LinkId;

namespace {

constexpr std::int64_t kStrangerTimeMaxMs = 10'000;
constexpr std::size_t kBufferBytesKept = 8192;

std::string encode_for_tls(cluster::Message message) {
  cluster::exchange_ports(message);
  return cluster::encode(message);
}

}  // namespace

void BusLinks::accept(std::unique_ptr<Stream> stream) {
  const LinkId id{.number = ++last_inbound_, .is_inbound = true};
  auto link = std::make_unique<Link>(*this, id);
  link->stream = std::move(stream);
  link->created = loop_.unix_ms();
  Link& added = *links_.emplace(id, std::move(link)).first->second;
  added.stream->set_no_delay(true);
  added.stream->attach(loop_, added);
}

void BusLinks::connect(const cluster::Connect& action, const ConnectOptions& options) {
  auto link = std::make_unique<Link>(*this, action.link);
  link->created = loop_.unix_ms();
  const Address to{action.to.host, static_cast<std::uint16_t>(action.to.bus_port), {}};
  link->stream = loop_.connect(to, *link, options);
  const bool is_new = links_.emplace(action.link, std::move(link)).second;
  CHECK(is_new);
}

void BusLinks::on_connected(Link& link) {
  link.stream->set_no_delay(true);
  on_event_(cluster::Connected{link.id});
}

void BusLinks::send(const cluster::Send& action) {
  const auto found = links_.find(action.link);
  if (found == links_.end()) return;
  const auto type = static_cast<std::size_t>(action.message->header.type);
  CHECK(type < kMessageTypes);
  ++counts_.sent[type];
  Link& link = *found->second;
  std::string frame = link.stream->is_encrypted() ? encode_for_tls(*action.message)
                                                  : cluster::encode(*action.message);
  link.unsent += link.unpacks ? cluster::pack(std::move(frame)) : std::move(frame);
  link.flush();
}

void BusLinks::hold_back(bool on) {
  if (!std::exchange(holds_back_, on) || on) return;
  for (const auto& [id, link] : links_)
    if (!link->unsent.empty()) link->flush();
}

// The next read reports errors of the socket.
void BusLinks::Link::flush() {
  if (owner.holds_back_) return stream->watch_writable(false);
  std::size_t done = 0;
  while (done < unsent.size()) {
    const IoResult sent = stream->write(Bytes(unsent).substr(done));
    if (sent.status != IoResult::Status::ok) break;
    done += sent.count;
  }
  CHECK(done <= unsent.size());
  unsent.erase(0, done);
  stream->watch_writable(!unsent.empty());
}

void BusLinks::close(const cluster::Closed& event) {
  links_.erase(event.link);
  on_event_(event);
}

// An event may end the link, and destroy `link`.
void BusLinks::receive(Link& link) {
  const LinkId id = link.id;
  std::array<char, 16 * 1024> room;
  const IoResult got = link.stream->read(room.data(), room.size());
  if (got.status == IoResult::Status::would_block) return;
  if (got.status == IoResult::Status::closed) return close({id});
  if (got.status != IoResult::Status::ok)
    return close(
        {.link = id, .is_reset = true, .error = std::system_category().message(got.error)});
  link.input.append(room.data(), got.count);
  bool is_there = true;
  while (is_there) is_there = take_frame(link);
}

bool BusLinks::take_frame(Link& link) {
  if (link.input.size() < cluster::kFrameStartBytes) return false;
  const LinkId id = link.id;
  const Result<std::size_t> length = cluster::frame_bytes(link.input);
  if (!length || (link.peer.is_none() && *length > kStrangerFrameMax)) {
    report_rejected(link, length ? "it is too large for an unknown sender" : length.error().text());
    if (links_.contains(id)) close({id});
    return false;
  }
  if (link.input.size() < *length) return false;
  Result<cluster::Message> message = cluster::decode(Bytes(link.input).substr(0, *length));
  link.input.erase(0, *length);
  if (!message) report_rejected(link, message.error().text());
  if (!message || message->header.type == ignored_) return links_.contains(id);
  if (link.stream->is_encrypted()) cluster::exchange_ports(*message);
  const cluster::NodeId& sender = message->header.sender;
  link.peer = is_known_(sender) ? sender : cluster::NodeId();
  link.unpacks = message->header.unpacks;
  const auto type = static_cast<std::size_t>(message->header.type);
  CHECK(type < kMessageTypes);
  ++counts_.received[type];
  if (link.local_host.empty()) {
    link.peer_host = link.stream->peer().host;
    link.local_host = link.stream->local().host;
  }
  on_event_(
      cluster::Received{.link = id,
                        .peer_host = link.peer_host,
                        .local_host = link.local_host,
                        .message = std::make_shared<const cluster::Message>(std::move(*message))});
  return links_.contains(id);
}

void BusLinks::report_rejected(const Link& link, Bytes why) {
  if (!link.id.is_inbound) return on_event_(cluster::Unreadable{link.id, std::string(why)});
  if (loop_.now() < next_report_) return;
  next_report_ = loop_.now() + 60s;
  logger_.warning(
      "Rejected a message from {} on the cluster bus: {}. Check that only cluster nodes connect to "
      "this port, and that they agree on tls-cluster. Further cases are not logged for a minute.",
      link.stream->peer().to_string(), why);
}

void BusLinks::close_useless(std::size_t unsent_max) {
  // A large cluster has hundreds of links, and only a limit needs them checked at every tick.
  if (unsent_max == 0 && loop_.now() < next_review_) return;
  next_review_ = loop_.now() + 1s;
  std::vector<LinkId> useless;
  std::size_t bytes = 0;
  for (const auto& [id, link] : links_) {
    const bool is_over = unsent_max > 0 && link->unsent.size() > unsent_max;
    const bool is_idle = id.is_inbound && link->peer.is_none() &&
                         loop_.unix_ms() - link->created > kStrangerTimeMaxMs;
    bytes += sizeof(Link) + link->input.size() + link->unsent.size();
    for (std::string* buffer : {&link->input, &link->unsent})
      if (buffer->empty() && buffer->capacity() > kBufferBytesKept) free_spare_room(*buffer);
    if (is_over) ++counts_.over_limit;
    if (is_over || is_idle) useless.push_back(id);
  }
  for (const LinkId id : useless) close({id});
  figures_.links = links_.size();
  figures_.bytes = bytes;
}

}  // namespace banyan::node
