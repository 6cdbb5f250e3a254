#include "node/replication/member_survey.h"

#include <algorithm>

#include "node/clients/group_connection.h"

namespace banyan::node {

class MemberSurvey::Link final : client::ConnectionHandler {
 public:
  Link(Node& node, replication::Address address) : node_(node), address_(std::move(address)) {}

  const replication::Address& address() const { return address_; }
  std::string name() const { return replication::format_address(address_.host, address_.port); }
  bool is_loading() const { return is_loading_; }
  bool has_answered() const { return has_answered_; }

  void ask() {
    const Instant now = node_.main_worker().loop().now();
    if (connection_ && now - asked_at_ > node_.settings().replication.timeout) close();
    if (connection_ && connection_->awaited() > 0) return;
    if (!connection_) open();
    asked_at_ = now;
    connection_->send({"PING"}, [this](const resp::Value& reply) { on_pong(reply); });
    connection_->flush();
  }

 private:
  void on_failed(const Error&) override { close(); }
  void on_closed(const Error&) override { close(); }
  void close() {
    is_loading_ = has_answered_ = false;
    may_lead_ = true;
    connection_.reset();
  }

  void open() {
    connection_ = connect_to_member(node_, address_, *this,
                                    {.depth_max = 2, .bulk_max = 1024UL * 1024, .items_max = 32});
  }

  void on_pong(const resp::Value& reply) {
    const Bytes error = reply.is_error() ? Bytes(reply.text) : Bytes();
    const bool was_loading = std::exchange(is_loading_, may_lead_ && error.starts_with("LOADING"));
    has_answered_ = true;
    if (is_loading_ && !was_loading) ask_priority();
    const bool is_refused =
        error.starts_with("NOAUTH") || error.starts_with("NOPERM") || error.starts_with("DENIED");
    if (is_refused && !std::exchange(has_refused_, true))
      node_.logger().warning(
          "Cannot ask the member {} whether it is loading newer data: {} Check masteruser and "
          "masterauth.",
          name(), replication::printable(error));
  }

  void ask_priority() {
    connection_->send({"INFO", "replication"}, [this](const resp::Value& reply) {
      may_lead_ = !reply.text.contains("\nslave_priority:0\r");
      is_loading_ = is_loading_ && may_lead_;
    });
    connection_->flush();
  }

  Node& node_;
  const replication::Address address_;
  std::unique_ptr<client::Connection> connection_;
  Instant asked_at_{};
  bool is_loading_ = false, may_lead_ = true, has_refused_ = false, has_answered_ = false;
};

MemberSurvey::MemberSurvey(Node& node) : node_(node) {}

MemberSurvey::~MemberSurvey() = default;

void MemberSurvey::ask(const std::vector<replication::Address>& members) {
  std::erase_if(
      links_, [&](const auto& link) { return std::ranges::count(members, link->address()) == 0; });
  for (const replication::Address& member : members)
    if (std::ranges::count(links_, member, &Link::address) == 0)
      links_.push_back(std::make_unique<Link>(node_, member));
  for (const auto& link : links_) link->ask();
}

std::optional<bool> MemberSurvey::is_loading(const replication::Address& member) const {
  const auto link = std::ranges::find(links_, member, &Link::address);
  if (link == links_.end() || !(*link)->has_answered()) return std::nullopt;
  return (*link)->is_loading();
}

std::string MemberSurvey::loading() const {
  std::string names;
  for (const auto& link : links_)
    if (link->is_loading()) names += (names.empty() ? "" : ",") + link->name();
  return names;
}

}  // namespace banyan::node
