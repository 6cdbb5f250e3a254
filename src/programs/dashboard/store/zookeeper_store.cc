#include "programs/dashboard/store/zookeeper_store.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "json/writer.h"
#include "programs/dashboard/store/file_store.h"

namespace banyan::dashboard {

using Code = ZooKeeper::Code;
using Reply = ZooKeeper::Reply;

namespace {

constexpr std::size_t kTextMax = 1'000'000;  // ZooKeeper refuses requests of a mebibyte
constexpr Bytes kPrefix = "proxy-";          // of the nodes for proxies
constexpr auto kIgnored = [](const Result<Reply>&) {};

std::string proxy_record(const std::string& address) {
  return json::write_object({{"addr", address}, {"state", "online"}});
}

}  // namespace

std::string write_records_within(std::size_t size_max, Records& records) {
  std::string text = write_records(records);
  if (text.size() <= size_max) return text;
  std::size_t excess = text.size() - size_max;
  auto each = records.lower_bound("activity/");
  while (excess > 0 && each != records.end() && each->first.starts_with("activity/")) {
    excess -= std::min(excess, each->first.size() + each->second.size() + 2);
    each = records.erase(each);
  }
  return write_records(records);
}

ZooKeeperStore::ZooKeeperStore(Loop& loop, std::vector<Address> servers, const std::string& name,
                               std::string page)
    : loop_(loop),
      client_(loop, std::move(servers)),
      path_("/banyan/" + name),
      proxies_path_("/jodis/" + name),
      page_(std::move(page)) {
  look();
}

ZooKeeperStore::~ZooKeeperStore() { loop_.cancel(timer_); }

void ZooKeeperStore::make_paths() {
  for (const char* path : {"/banyan", "/jodis"}) client_.create(path, "", false, kIgnored);
  client_.create(proxies_path_, "", false, kIgnored);
  client_.create(path_, write_records({}), false, kIgnored);
}

void ZooKeeperStore::look() {
  client_.get(path_ + "/leader", [this](const Result<Reply>& reply) {
    trouble_ = reply ? "" : reply.error().describe();
    const std::int64_t owner = reply && reply->code == Code::ok ? reply->owner : 0;
    if (owner != leading_ || !reply || reply->version != beat_) beaten_ = loop_.now();
    if (!reply) return end_look();
    leader_ = reply->data;
    leading_ = owner;
    beat_ = reply->version;
    look_at_records();
  });
}

void ZooKeeperStore::look_at_records() {
  client_.exists(path_, [this](const Result<Reply>& found) {
    if (found && found->code == Code::no_node) make_paths();
    if (!found || found->code != Code::ok) return end_look();
    if (found->version == version_ || !writes_.empty()) {
      judge_leader();
      return end_look();
    }
    client_.get(path_, [this](const Result<Reply>& reply) {
      if (reply && reply->code == Code::ok) take_records(*reply);
      end_look();
    });
  });
}

void ZooKeeperStore::take_records(const Reply& reply) {
  Result<Records> records = read_records(reply.data);
  if (!records) {
    trouble_ = "ZooKeeper, " + path_ + ": " + records.error().describe();
    return;
  }
  has_news_ = has_news_ || version_ < 0 || *records != records_;
  records_ = *std::move(records);
  text_ = reply.data;
  version_ = reply.version;
  is_fenced_ = false;  // another dashboard has written
}

void ZooKeeperStore::judge_leader() {
  const bool is_mine = leading_ != 0 && leading_ == client_.session();
  if (!is_mine || loop_.now() >= lease_end_) is_fenced_ = false;
  if (is_mine) renew();
  const bool is_silent = leading_ != 0 && !is_mine && loop_.now() - beaten_ >= kLease;
  if (is_silent) client_.remove(path_ + "/leader", beat_, kIgnored);
  if (leading_ == 0 || is_silent) client_.create(path_ + "/leader", page_, true, kIgnored);
  if (!is_mine || is_fenced_ || !writes_.empty()) return;
  client_.set(path_, text_, version_, [this](const Result<Reply>& reply) {
    is_fenced_ = reply && reply->code == Code::ok;
    version_ = is_fenced_ ? reply->version : -1;
    tell_news();
  });
}

void ZooKeeperStore::renew() {
  if (loop_.now() - renewed_ < kRenewal) return;
  renewed_ = loop_.now();
  client_.set(path_ + "/leader", page_, beat_,
              [this, asked = renewed_](const Result<Reply>& reply) {
                if (!reply || reply->code != Code::ok || reply->owner != client_.session()) return;
                if (loop_.now() >= lease_end_) is_fenced_ = false;
                tell_news();
                lease_end_ = std::min(client_.ends_at(), asked + kLease);
              });
}

void ZooKeeperStore::end_look() {
  timer_ = loop_.call_after(kInterval, [this] { look(); });
  tell_news();
}

void ZooKeeperStore::tell_news() {
  const bool is_leading = leads();
  const bool has_turned = std::exchange(was_leading_, is_leading) != is_leading;
  if (std::exchange(has_news_, false) || has_turned) on_change();
}

void ZooKeeperStore::write(std::vector<Change> changes, OnDone on_done) {
  writes_.push_back({std::move(changes), std::move(on_done)});
  if (writes_.size() == 1) send_next();
}

void ZooKeeperStore::send_next() {
  if (!leads()) {
    loop_.call_after(0us, [this] {
      end_write(fail(trouble_.empty() ? "no dashboard leads at the moment" : trouble_));
    });
    return;
  }
  Records next = records_;
  make_changes(writes_.front().changes, next);
  std::string text = write_records_within(kTextMax, next);
  client_.set(path_, text, version_,
              [this, next = std::move(next), text](Result<Reply> reply) mutable {
                if (!reply) return end_write(std::unexpected(std::move(reply).error()));
                if (reply->code != Code::ok) return end_write(fail("another dashboard leads"));
                records_ = std::move(next);
                text_ = std::move(text);
                version_ = reply->version;
                end_write({});
              });
}

void ZooKeeperStore::end_write(Result<> done) {
  CHECK(!writes_.empty());
  if (!done) {
    is_fenced_ = false;
    version_ = -1;
  }
  OnDone on_done = std::move(writes_.front().on_done);
  writes_.pop_front();
  if (!writes_.empty()) send_next();
  on_done(std::move(done));
}

void ZooKeeperStore::tell_proxies(const std::vector<std::string>& running) {
  if (!leads()) return;
  client_.list(proxies_path_, [this, running](const Result<Reply>& reply) {
    if (!reply || reply->code != Code::ok) return;
    const auto name_of = [](const std::string& proxy) { return std::string(kPrefix) + proxy; };
    for (const std::string& proxy : running)
      if (std::ranges::find(reply->children, name_of(proxy)) == reply->children.end())
        client_.create(proxies_path_ + "/" + name_of(proxy), proxy_record(proxy), false, kIgnored);
    if (running.empty()) return;
    for (const std::string& child : reply->children) {
      if (!child.starts_with(kPrefix) ||
          std::ranges::find(running, child, name_of) != running.end())
        continue;
      const std::string path = proxies_path_ + "/" + child;
      client_.get(path, [this, path, record = proxy_record(child.substr(kPrefix.size()))](
                            const Result<Reply>& found) {
        if (found && found->code == Code::ok && found->owner == 0 && found->data == record)
          client_.remove(path, found->version, kIgnored);
      });
    }
  });
}

}  // namespace banyan::dashboard
