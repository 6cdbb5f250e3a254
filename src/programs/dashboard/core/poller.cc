#include "programs/dashboard/core/poller.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "client/link.h"
#include "resp/request_writer.h"

namespace banyan::dashboard {
namespace {

// With TLS 1.3, a server rejects a client's certificate only after the client has finished its
// handshake. The client then sees nothing but a broken connection.
std::string describe_lost_link(const Error& cause, const client::Login& login) {
  for (const int error : {EPROTO, ECONNRESET, EPIPE})
    if (login.is_encrypted && cause.text() == std::system_category().message(error))
      return cause.describe() + "; the server may require a client certificate that it trusts";
  return cause.describe();
}

}  // namespace

class Poller::Probe final : private client::Link::Owner, private client::RawRequest {
 public:
  Probe(Poller& poller, std::string address, Address to)
      : poller_(poller), address_(std::move(address)), to_(std::move(to)) {
    begin();
  }
  ~Probe() { loop().cancel(timer_); }
  Probe(const Probe&) = delete;
  Probe& operator=(const Probe&) = delete;

 private:
  Loop& loop() { return poller_.loop_; }
  Survey& survey() { return poller_.board_.survey(); }
  UnixMs now() { return loop().unix_ms(); }
  template <class Next>
  void after(Duration pause, Next next) {
    loop().cancel(timer_);
    timer_ = loop().call_after(pause, std::move(next));
  }

  void begin() {
    questions_ = poller_.questions_for(address_);
    asked_ = 0;
    begun_ = loop().precise_now();
    if (begun_ < views_due_) questions_.resize(1);
    const auto node = survey().nodes().find(address_);
    const bool is_known = node != survey().nodes().end();
    const bool is_sentinel = is_known && node->second.is_sentinel;
    if (is_known && node->second.is_up() && !is_sentinel &&
        begun_ >= std::max(views_due_, latency_due_))
      questions_.insert(questions_.end(), {{"INFO", "commandstats"}, {"LATENCY", "HISTOGRAM"}});
    if (link_ != nullptr) return ask();
    const client::Deployment& deployment = poller_.deployment_;
    link_ = std::make_unique<client::Link>(
        loop(), to_, is_sentinel ? deployment.sentinel_login : deployment.login,
        static_cast<client::Link::Owner&>(*this));
  }

  void ask() {
    const client::Words& words = questions_[asked_];
    std::string command;
    resp::append_command(command, std::vector<Bytes>(words.begin(), words.end()));
    link_->send_raw(command, 1, *this);
    link_->flush();
    after(kReplyTimeout, [this] { fail("no reply in time"); });
  }

  void on_open(client::Link&) override { ask(); }
  void on_ended(client::Link& link, const Error& cause) override {
    if (!link.was_open() || failures_ > 0)
      return fail(describe_lost_link(cause, poller_.deployment_.login));
    // A healthy server may close connections, as a replica does when it is promoted, so the first
    // loss is retried at once.
    ++failures_;
    link_.reset();
    after(0us, [this] { begin(); });
  }

  void on_replies(Bytes bytes) override {
    std::vector<resp::Value> replies;
    if (!resp::ReplyParser().feed(bytes, replies) || replies.empty())
      return fail("its reply cannot be read");
    const resp::Value& reply = replies[0];
    const client::Words& question = questions_[asked_];
    if (reply.is_error() && asked_ == 0) return fail(reply.text);
    if (question[0] == "LATENCY") {
      poller_.board_.latencies().on_report(address_, std::exchange(stats_, {}), reply, now());
      latency_due_ =
          begun_ + (reply.is_error() ? kRefusalPause : Latencies::kInterval - kInterval / 2);
    } else if (asked_ > 0 && question[0] == "INFO") {
      stats_ = reply;
    } else if (reply.is_error()) {
      survey().on_refusal(address_, reply.text);
    } else if (asked_ == 0) {
      survey().on_info(address_, reply.text, now());
    } else if (question[0] == "CLUSTER") {
      survey().on_cluster_nodes(address_, reply.text, now());
    } else {
      survey().on_watched(question[2], reply, question[1] == "SENTINELS", now());
    }
    failures_ = 0;
    if (++asked_ < questions_.size()) return ask();
    const Duration took = loop().precise_now() - begun_;
    if (questions_.size() > 1) views_due_ = begun_ + std::min(took * 10, kPauseMax);
    after(std::max(kInterval - took, kInterval / 4), [this] { begin(); });
  }

  void fail(const std::string& why) {
    link_.reset();
    latency_due_ = {};
    survey().on_failure(address_, why, now());
    after(std::min(kInterval * (1 << std::min(failures_++, 4U)), kPauseMax / 2),
          [this] { begin(); });
  }

  Poller& poller_;
  const std::string address_;
  const Address to_;
  std::unique_ptr<client::Link> link_;
  std::vector<client::Words> questions_;
  std::size_t asked_ = 0;
  Instant begun_{};
  Instant views_due_{};  // when the commands that follow INFO are due
  Instant latency_due_{};
  resp::Value stats_;      // the reply to INFO commandstats, until the histograms have come
  unsigned failures_ = 0;  // consecutive failures
  TimerId timer_ = TimerId::none;
};

// Subscribes briefly to the channel of a server on which its Sentinels publish their addresses.
class Poller::HelloListener final : private client::Link::Owner, private client::RawRequest {
 public:
  HelloListener(Poller& poller, const Address& to)
      : poller_(poller),
        link_(std::make_unique<client::Link>(poller.loop_, to, poller.deployment_.login,
                                             static_cast<client::Link::Owner&>(*this))) {}

 private:
  void on_open(client::Link& link) override {
    link.send_raw(resp::encode_command({"SUBSCRIBE", "__sentinel__:hello"}), 2, *this);
    link.flush();
  }
  void on_ended(client::Link&, const Error&) override {}
  void on_replies(Bytes bytes) override {
    std::vector<resp::Value> replies;
    if (resp::ReplyParser().feed(bytes, replies) && replies.size() == 2 &&
        replies[1].items.size() == 3)
      poller_.board_.survey().on_hello(replies[1].items[2].text, poller_.loop_.unix_ms());
    link_.reset();
  }

  Poller& poller_;
  std::unique_ptr<client::Link> link_;
};

// Each listed group is searched separately, because each may have Sentinels of its own.
void Poller::look_for_sentinels() {
  constexpr Duration kListening = 3s, kPause = 60s;  // Sentinels publish every two seconds
  for (auto& [group, search] : searches_)
    if (loop_.now() >= search.began + kListening) search.listener.reset();
  std::erase_if(searches_,
                [&](const auto& each) { return loop_.now() >= each.second.began + kPause; });
  const Survey& survey = board_.survey();
  const bool is_one_search = survey.kind() == Survey::Kind::servers && survey.slots() == 0;
  for (const auto& [address, node] : survey.nodes()) {
    const Group* const group = survey.find_group(address);
    const bool is_unwatched = group != nullptr && group->watched_as.empty();
    const std::string name = is_unwatched ? group->name : "";
    if ((!is_one_search && !is_unwatched) || searches_.contains(name)) continue;
    const std::optional<Address> to = parse_address(address);
    if (!to || !node.is_up() || node.facts.channels == 0) continue;
    searches_[name] = {.listener = std::make_unique<HelloListener>(*this, *to),
                       .began = loop_.now()};
  }
}

Poller::Poller(Loop& loop, client::Deployment deployment, Board& board, OnEvents on_events)
    : loop_(loop),
      deployment_(std::move(deployment)),
      board_(board),
      on_events_(std::move(on_events)) {
  deployment_.login.client_name = "banyan-dashboard";
  deployment_.login.database = 0;
  tick();
}

Poller::~Poller() { loop_.cancel(timer_); }

void Poller::tick() {
  const std::string events = board_.refresh(loop_.unix_ms());
  const auto& nodes = board_.survey().nodes();
  std::erase_if(probes_, [&](const auto& entry) { return !nodes.contains(entry.first); });
  for (const auto& [address, node] : nodes) {
    if (probes_.contains(address)) continue;
    if (auto to = parse_address(address))
      probes_[address] = std::make_unique<Probe>(*this, address, *std::move(to));
  }
  look_for_sentinels();
  timer_ = loop_.call_after(kInterval, [this] { tick(); });
  on_events_(events);
}

std::vector<client::Words> Poller::questions_for(const std::string& address) const {
  const Survey& survey = board_.survey();
  std::vector<client::Words> questions = {{"INFO"}};
  const auto node = survey.nodes().find(address);
  if (node == survey.nodes().end()) return questions;
  for (const std::string& group : node->second.watches)
    for (const char* view : {"MASTER", "REPLICAS", "SENTINELS"})
      questions.push_back({"SENTINEL", view, group});
  constexpr std::ptrdiff_t kNodesAsked = 3;
  const auto may_answer = [](const auto& entry) {
    return entry.second.is_up() || entry.second.state == Node::State::waiting;
  };
  if (survey.kind() == Survey::Kind::cluster &&
      std::count_if(survey.nodes().begin(), node, may_answer) < kNodesAsked)
    questions.push_back({"CLUSTER", "NODES"});
  return questions;
}

}  // namespace banyan::dashboard
