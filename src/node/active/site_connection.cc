#include "node/active/site_connection.h"

#include "base/link_error.h"
#include "node/clients/login.h"
#include "node/clients/worker.h"
#include "resp/request_writer.h"

namespace banyan::node {

static client::ConnectionSettings site_connection_settings(Node& node) {
  client::ConnectionSettings settings{
      .connect = node.connect_options(node.settings().tls.replication), .keep_alive = 5s};
  settings.replies.bulk_max = SIZE_MAX / 2;
  return settings;
}

SiteConnection::SiteConnection(Node& node, const Address& to)
    : node_(node),
      address_(to),
      incomplete_(node.keyspace().snapshots().memory()),
      connection_(node.main_worker().loop(), to, *this, site_connection_settings(node)) {
  const config::Replication& s = node.settings().replication;
  const std::vector<Bytes> login = s.active_password.empty()
                                       ? login_words(node.settings())
                                       : login_words(s.active_user, s.active_password);
  const auto ignore = [](const resp::Value&) {};
  if (!login.empty()) send(login, ignore, 1);
}

void SiteConnection::ask(std::initializer_list<Bytes> words, const OnReply& on_reply,
                         std::size_t times) {
  std::vector<Bytes> all{"ACTIVE", "PEER"};
  all.insert(all.end(), words);
  send(all, on_reply, times);
}

void SiteConnection::send(std::span<const Bytes> words, const OnReply& on_reply,
                          std::size_t times) {
  if (!failure_.empty()) return;
  if (awaited() == 0) asked_at_ = node_.main_worker().loop().now();
  std::string commands;
  for (std::size_t i = 0; i < times; ++i) resp::append_command(commands, words);
  connection_.send_encoded(std::move(commands), times, [this, on_reply](resp::Value reply) {
    if (!failure_.empty()) return;
    const Worker::Inside inside(node_.main_worker());
    if (!reply.is_error()) return on_reply(std::move(reply));
    failure_ = clean_cause(reply.text);
    is_refused_ = std::ranges::any_of(std::array{"ERR ", "NOAUTH", "NOPERM", "WRONGPASS", "DENIED"},
                                      [&](Bytes code) { return reply.text.starts_with(code); });
  });
  connection_.flush();
}

void SiteConnection::around_read(const std::function<void()>& read) {
  incomplete_.measure(node_.env().thread_memory(), read);
  incomplete_.set(connection_.input_memory_bytes());
}

void SiteConnection::on_closed(const Error& cause) {
  end(connection_.has_received() ? cause.describe() : closed_before_reply(cause.text()));
}

void SiteConnection::end(std::string failure) {
  const Worker::Inside inside(node_.main_worker());
  if (failure_.empty()) failure_ = std::move(failure);
}

bool SiteConnection::has_failed() {
  constexpr Duration kReplyTimeout = 5s;
  const Instant heard_at = std::max(asked_at_, connection_.last_progress());
  if (failure_.empty() && awaited() > 0 &&
      node_.main_worker().loop().now() - heard_at > kReplyTimeout)
    failure_ = connection_.is_open() ? kReplyTimedOut : kConnectTimedOut;
  return !failure_.empty();
}

}  // namespace banyan::node
