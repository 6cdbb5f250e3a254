#include "operations/surveyor.h"

#include <algorithm>
#include <utility>

#include "resp/request_writer.h"

namespace banyan::operations {
namespace {

// The first nodes of a cluster that answer supply its map. The next ones are asked only whom they
// reach. The reply grows with the cluster, so the rest are not asked.
constexpr std::ptrdiff_t kTellers = 3, kWitnesses = 12;

}  // namespace

class Surveyor::Probe {
 public:
  Probe(Surveyor& owner, std::string address, Address to)
      : owner_(owner), address_(std::move(address)), to_(std::move(to)) {
    begin();
  }
  ~Probe() { loop().cancel(timer_); }
  Probe(const Probe&) = delete;
  Probe& operator=(const Probe&) = delete;

  // Whether it has failed, or has been asked about all groups that the node is known to watch.
  bool has_asked(const Node& node) const { return failures_ > 0 || asked_about_ == node.watches; }

 private:
  Loop& loop() { return owner_.loop_; }
  Survey& survey() { return owner_.survey_; }
  const Node* node() {
    const auto found = survey().nodes().find(address_);
    return found == survey().nodes().end() ? nullptr : &found->second;
  }
  void begin_after(Duration pause) {
    timer_ = loop().call_after(pause, [this] { begin(); });
  }

  const client::Login& login() {
    if (login_ > 0) return owner_.options_.other_logins.at(login_ - 1);
    const bool is_sentinel = node() != nullptr && node()->is_sentinel;
    return is_sentinel ? owner_.deployment_.sentinel_login : owner_.deployment_.login;
  }

  // One failure proves nothing, because the node may just have stopped. A refused login says
  // nothing about other clients.
  void try_new_connection() {
    if (trial_ || loop().now() < trial_due_) return;
    trial_.emplace(loop(), login());
    trial_->ask_within(
        kReplyTimeout, to_, client::Questions().add({"INFO", "cpu"}),
        [this](const Result<client::Replies>& replies) {
          std::string error = !replies ? without_address(replies.error())
                              : replies->front().text.contains(kNoRoomForClients)
                                  ? replies->front().text
                                  : "";
          const bool is_refused = concerns_login(error);
          if (is_refused) error.clear();
          const bool has_failed_before = std::exchange(has_trial_failed_, !error.empty());
          if (error.empty() || has_failed_before) survey().on_trial(address_, error);
          if (error.empty())
            trial_due_ = loop().now() + (is_refused ? kRefusalPause : kTrialInterval);
          trial_.reset();
        });
  }

  std::string without_address(const Error& cause) const {
    std::string text = cause.describe();
    if (const std::string address = to_.to_string() + ": "; text.starts_with(address))
      text.erase(0, address.size());
    return text;
  }

  void begin() {
    begun_ = loop().precise_now();
    if (!line_) {
      line_.emplace(loop(), login());
      trial_due_ = begun_ + kTrialInterval;
    }
    ask(client::Questions().add({"INFO"}), [this](const client::Replies& replies) {
      if (replies[0].is_error()) return fail({Errc::custom, replies[0].text});
      survey().on_info(address_, read_info(replies[0].text), loop().unix_ms());
      failures_ = 0;
      has_worked_ = true;
      try_new_connection();
      node() == nullptr || begun_ < views_due_ ? end_round() : inquire(*node());
    });
  }

  template <class Then>
  void ask(const client::Questions& questions, Then then) {
    line_->ask_within(kReplyTimeout, to_, questions,
                      [this, then = std::move(then)](const Result<client::Replies>& replies) {
                        replies ? then(*replies) : fail(replies.error());
                      });
  }

  std::ptrdiff_t rank() {
    const auto& nodes = survey().nodes();
    return std::count_if(nodes.begin(), nodes.find(address_), [](const auto& entry) {
      return entry.second.is_up() || entry.second.state == Node::State::waiting;
    });
  }

  void inquire(const Node& node) {
    std::vector<Inquiry> inquiries =
        node.is_sentinel
            ? sentinel_inquiries(node.watches)
            : server_inquiries(survey().kind() == Survey::Kind::cluster && rank() < kWitnesses,
                               survey().kind() == Survey::Kind::sentinels);
    inquiries.emplace_back();
    if (survey().kind() == Survey::Kind::cluster && node.facts.has_wrong_login)
      inquiries.back() = {{{"FT._CATALOG"}}, 5s};
    inquiries.push_back(node.is_sentinel ? Inquiry() : owner_.options_.extra);
    due_.resize(inquiries.size());
    client::Questions questions;
    for (std::size_t i = 0; i < inquiries.size(); ++i) {
      if (begun_ < due_[i]) inquiries[i].questions.clear();
      for (const client::Words& words : inquiries[i].questions) questions.add(words);
    }
    auto take = [this, inquiries, groups = node.watches](const client::Replies& replies) {
      asked_about_ = groups;
      take_replies(inquiries, replies);
      views_due_ = begun_ + std::min((loop().precise_now() - begun_) * 10, kPauseMax);
      end_round();
    };
    questions.count == 0 ? take({}) : ask(questions, std::move(take));
  }

  void take_replies(const std::vector<Inquiry>& inquiries, std::span<const resp::Value> replies) {
    report_.refusal.clear();
    report_.known.clear();
    report_.watches.clear();
    for (std::size_t i = 0; i < inquiries.size(); ++i) {
      const std::vector<client::Words>& questions = inquiries[i].questions;
      if (questions.empty()) continue;
      const std::span<const resp::Value> its = replies.first(questions.size());
      replies = replies.subspan(its.size());
      const bool is_refused = i > 0 && std::ranges::any_of(its, [](const resp::Value& reply) {
                                return reply.is_error() && !reply.text.starts_with("NOQUORUM");
                              });
      due_[i] = begun_ + (is_refused ? kRefusalPause : inquiries[i].interval - kInterval / 2);
      if (i + 1 == inquiries.size()) owner_.options_.on_extra(address_, its);
      for (std::size_t j = 0; j < its.size(); ++j) report_.take(questions[j], its[j]);
    }
    if (!report_.known.empty() && rank() < kTellers)
      survey().on_cluster_nodes(address_, report_.known, loop().unix_ms());
    survey().on_report(address_, report_, loop().unix_ms());
  }

  void end_round() {
    begin_after(std::max(kInterval - (loop().precise_now() - begun_), kInterval / 4));
  }

  void fail(const Error& cause) {
    line_.reset();
    trial_.reset();
    has_trial_failed_ = false;
    survey().on_trial(address_, "");
    due_.clear();
    const bool is_refused = cause.code() == Errc::custom;
    // A healthy server may close connections, as a replica does when it is promoted, so the first
    // loss is retried at once.
    if (std::exchange(has_worked_, false) && cause.code() != Errc::timed_out)
      return begin_after(0us);
    if (login_ == 0 || !is_refused) why_ = without_address(cause);
    if (is_refused && login_++ < owner_.options_.other_logins.size()) return begin_after(0us);
    login_ = 0;
    survey().on_failure(address_, why_, loop().unix_ms(), is_refused);
    begin_after(std::min(kInterval * (1 << std::min(failures_++, 4U)), kPauseMax / 2));
  }

  Surveyor& owner_;
  const std::string address_;
  const Address to_;
  std::optional<client::ServerLine> line_, trial_;
  Instant trial_due_{};
  bool has_trial_failed_ = false;
  std::size_t login_ = 0;    // 0: that of the deployment; otherwise one of the other logins
  bool has_worked_ = false;  // the present connection
  std::string why_;          // the last failure
  unsigned failures_ = 0;    // consecutive failures
  Report report_;
  std::optional<std::set<std::string>> asked_about_;
  Instant begun_{};
  Instant views_due_{};       // when the commands that follow INFO are due
  std::vector<Instant> due_;  // for each inquiry
  TimerId timer_ = TimerId::none;
};

// Subscribes briefly to the channel of a server on which its Sentinels publish their addresses.
class Surveyor::HelloListener final : private client::Link::Owner, private client::RawRequest {
 public:
  HelloListener(Surveyor& owner, const Address& to)
      : owner_(owner),
        link_(std::make_unique<client::Link>(owner.loop_, to, owner.deployment_.login,
                                             static_cast<client::Link::Owner&>(*this))) {}
  bool is_listening() const { return link_ != nullptr; }

 private:
  void on_open(client::Link& link) override {
    link.send_raw(resp::encode_command({"SUBSCRIBE", "__sentinel__:hello"}), 2, *this);
    link.flush();
  }
  void on_ended(client::Link&, const Error&) override { link_.reset(); }
  void on_replies(Bytes bytes) override {
    std::vector<resp::Value> replies;
    if (resp::ReplyParser().feed(bytes, replies) && replies.size() == 2 &&
        replies[1].items.size() == 3)
      owner_.survey_.on_hello(replies[1].items[2].text, owner_.loop_.unix_ms());
    link_.reset();
  }

  Surveyor& owner_;
  std::unique_ptr<client::Link> link_;
};

// Each listed group is searched separately, because each may have Sentinels of its own.
void Surveyor::look_for_sentinels() {
  constexpr Duration kListening = 3s, kPause = 60s;  // Sentinels publish every two seconds
  for (auto& [group, search] : searches_)
    if (loop_.now() >= search.began + kListening) search.listener.reset();
  std::erase_if(searches_,
                [&](const auto& each) { return loop_.now() >= each.second.began + kPause; });
  const bool is_one_search = survey_.kind() == Survey::Kind::servers && survey_.slots() == 0;
  for (const auto& [address, node] : survey_.nodes()) {
    const Group* const group = survey_.find_group(address);
    const bool is_unwatched = group != nullptr && group->watched_as.empty();
    const std::string name = is_unwatched ? group->name : "";
    if ((!is_one_search && !is_unwatched) || searches_.contains(name)) continue;
    const std::optional<Address> to = parse_address(address);
    if (!to || !node.is_up() || node.facts.channels == 0) continue;
    searches_[name] = {.listener = std::make_unique<HelloListener>(*this, *to),
                       .began = loop_.now()};
  }
}

Surveyor::Surveyor(Loop& loop, client::Deployment deployment, Survey& survey,
                   SurveyorOptions options)
    : loop_(loop),
      deployment_(std::move(deployment)),
      survey_(survey),
      options_(std::move(options)) {
  deployment_.login.database = 0;
}

Surveyor::~Surveyor() = default;

void Surveyor::follow_survey() {
  const auto& nodes = survey_.nodes();
  std::erase_if(probes_, [&](const auto& entry) { return !nodes.contains(entry.first); });
  for (const auto& [address, node] : nodes) {
    if (probes_.contains(address)) continue;
    const auto door = options_.doors.find(address);
    if (auto to = door == options_.doors.end() ? parse_address(address) : door->second)
      probes_[address] = std::make_unique<Probe>(*this, address, *std::move(to));
  }
  look_for_sentinels();
}

bool Surveyor::has_asked_all() const {
  const auto is_asked = [this](const auto& entry) {
    const auto node = survey_.nodes().find(entry.first);
    return node == survey_.nodes().end() || entry.second->has_asked(node->second);
  };
  const auto is_listening = [](const auto& entry) {
    return entry.second.listener != nullptr && entry.second.listener->is_listening();
  };
  return std::ranges::all_of(probes_, is_asked) && std::ranges::none_of(searches_, is_listening);
}

}  // namespace banyan::operations
