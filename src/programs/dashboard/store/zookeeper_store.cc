#include "programs/dashboard/store/zookeeper_store.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "programs/dashboard/store/file_store.h"

namespace banyan::dashboard {
namespace {

constexpr std::size_t kTextMax = 1'000'000;  // ZooKeeper refuses requests of a mebibyte

// Whether a request about the leader's node has succeeded, or another dashboard was faster.
bool is_fair_outcome(const Result<ZooKeeper::Reply>& reply) {
  using enum ZooKeeper::Code;
  return has_code(reply, ok) || has_code(reply, no_node) || has_code(reply, node_exists) ||
         has_code(reply, bad_version);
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

ZooKeeperStore::ZooKeeperStore(Loop& loop, const StorePlace& place, std::string page, StoreLog log)
    : loop_(loop),
      client_(loop, place),
      path_("/banyan/" + place.name),
      leader_path_(path_ + "/leader"),
      page_(std::move(page)),
      troubles_(loop, "ZooKeeper has not answered yet", std::move(log)),
      proxies_(client_, troubles_, place.name) {
  look();
}

ZooKeeperStore::~ZooKeeperStore() { loop_.cancel(timer_); }

// ---- Reading.

void ZooKeeperStore::look() {
  if (!client_.has_tried()) {
    timer_ = loop_.call_after(kInterval, [this] { look(); });
    return;
  }
  client_.get(leader_path_, [this](const Result<Reply>& reply) {
    const bool exists = has_code(reply, Code::ok);
    if (!exists && !has_code(reply, Code::no_node)) {
      beaten_ = loop_.now();
      // The leader's node comes and goes, so the error names the records' node and stays the same.
      return end_look(client_.describe(reply, "read " + path_));
    }
    const auto owner = exists ? std::optional(reply->owner) : std::nullopt;
    if (owner != leading_ || reply->version != beat_) beaten_ = loop_.now();
    leader_ = reply->data;
    leading_ = owner;
    beat_ = reply->version;
    look_at_records();
  });
}

void ZooKeeperStore::look_at_records() {
  client_.exists(path_, [this](const Result<Reply>& found) {
    if (has_code(found, Code::no_node)) return create_records();
    if (!has_code(found, Code::ok)) return end_look(client_.describe(found, "read " + path_));
    const bool is_known = !must_read_ && found->version == version_ && found->changed == changed_;
    if (is_known || !writes_.empty()) {
      check_leadership();
      return end_look("");
    }
    client_.get(path_, [this](const Result<Reply>& reply) {
      if (!has_code(reply, Code::ok)) return end_look(client_.describe(reply, "read " + path_));
      take_records(*reply);
    });
  });
}

void ZooKeeperStore::create_records() {
  is_fenced_ = false;
  must_read_ = true;
  client_.create_with_parents(
      {.path = path_, .data = write_records({})}, [this](const Result<Reply>& made) {
        const bool exists = has_code(made, Code::ok) || has_code(made, Code::node_exists);
        end_look(exists ? "" : client_.describe(made, "create " + path_));
      });
}

// An empty node was made by an administrator, or as the parent of another deployment's node.
void ZooKeeperStore::take_records(const Reply& reply) {
  Result<Records> records = reply.data.empty() ? Records() : read_records(reply.data);
  if (!records) {
    is_fenced_ = false;
    return end_look(client_.name_server(path_ + ": " + records.error().describe()));
  }
  if (reply.version != version_ || reply.changed != changed_ || reply.data != text_) {
    is_fenced_ = false;  // another dashboard has written, or ZooKeeper was restored
    troubles_.clear(Task::fencing);
    troubles_.clear(Task::writing);
  }
  has_news_ = has_news_ || version_ < 0 || *records != records_;
  records_ = *std::move(records);
  text_ = reply.data;
  version_ = reply.version;
  changed_ = reply.changed;
  must_read_ = false;
  end_look("");
}

void ZooKeeperStore::end_look(const std::string& failure) {
  if (failure.empty()) {
    troubles_.clear(Task::reading);
  } else {
    troubles_.note(Task::reading, failure);
    must_read_ = true;
  }
  timer_ = loop_.call_after(kInterval, [this] { look(); });
  report_changes();
}

void ZooKeeperStore::report_changes() {
  const bool is_leading = leads();
  const bool has_turned = std::exchange(was_leading_, is_leading) != is_leading;
  if (std::exchange(has_news_, false) || has_turned) on_change();
}

// ---- Leading. The next look() reports a lost connection, so only refusals are noted here.

void ZooKeeperStore::check_leadership() {
  const bool is_mine = client_.session() != 0 && leading_ == client_.session();
  if (!is_mine || loop_.now() >= lease_end_) is_fenced_ = false;
  if (!is_mine) troubles_.clear(Task::renewing);
  if (!is_mine && (!leading_ || loop_.now() - beaten_ >= kLease)) return take_node();
  troubles_.clear(Task::electing);
  if (!is_mine) return;
  // Without renewals another dashboard takes the node, and either leads or reports why not.
  if (!troubles_.has(Task::fencing)) renew();
  if (!is_fenced_ && writes_.empty() && loop_.now() >= next_fence_) fence();
}

void ZooKeeperStore::take_node() {
  const auto report = [this](const char* verb) {
    return [this, verb](const Result<Reply>& reply) {
      if (reply && !is_fair_outcome(reply))
        troubles_.note(Task::electing, client_.describe(reply, verb + leader_path_));
    };
  };
  if (leading_) client_.remove(leader_path_, beat_, report("remove "));
  client_.create({.path = leader_path_, .data = page_, .is_ephemeral = true}, report("create "));
}

void ZooKeeperStore::renew() {
  if (loop_.now() - renewed_ < kRenewal) return;
  renewed_ = loop_.now();
  client_.set(leader_path_, page_, beat_, [this, asked = renewed_](const Result<Reply>& reply) {
    if (reply && !is_fair_outcome(reply))
      troubles_.note(Task::renewing, client_.describe(reply, "write " + leader_path_));
    if (!has_code(reply, Code::ok) || reply->owner != client_.session()) return;
    troubles_.clear(Task::renewing);
    if (loop_.now() >= lease_end_) is_fenced_ = false;
    report_changes();
    lease_end_ = std::min(client_.ends_at(), asked + kLease);
  });
}

void ZooKeeperStore::fence() {
  client_.set(path_, text_, version_, [this](const Result<Reply>& reply) {
    is_fenced_ = check_write(reply, Task::fencing).has_value();
    if (is_fenced_) troubles_.clear(Task::fencing);
    if (reply && !is_fair_outcome(reply)) next_fence_ = loop_.now() + kFencePause;
    report_changes();
  });
}

// ---- Writing.

void ZooKeeperStore::write(std::vector<Change> changes, OnDone on_done) {
  writes_.push_back({std::move(changes), std::move(on_done)});
  if (writes_.size() == 1) send_next();
}

void ZooKeeperStore::send_next() {
  if (!leads()) {
    loop_.call_after(0us, [this] {
      const std::string why = trouble();
      is_fenced_ = false;
      end_write(fail(why.empty() ? "no dashboard is the leader at the moment" : why));
    });
    return;
  }
  Records next = records_;
  make_changes(writes_.front().changes, next);
  std::string text = write_records_within(kTextMax, next);
  client_.set(path_, text, version_,
              [this, next = std::move(next), text](const Result<Reply>& reply) mutable {
                // A quota refuses only larger texts, so the leader may still write smaller ones.
                // Without access it stops leading, and fencing shows when it has access again.
                Result<> done = check_write(
                    reply, has_code(reply, Code::no_auth) ? Task::fencing : Task::writing);
                if (done) {
                  troubles_.clear(Task::writing);
                  records_ = std::move(next);
                  text_ = std::move(text);
                }
                end_write(std::move(done));
              });
}

Result<> ZooKeeperStore::check_write(const Result<Reply>& reply, Task on_refusal) {
  if (has_code(reply, Code::ok)) {
    version_ = reply->version;
    changed_ = reply->changed;
    return {};
  }
  const std::string cause = client_.describe(reply, "write " + path_);
  if (reply && !is_fair_outcome(reply)) {
    troubles_.note(on_refusal, cause);
    if (on_refusal == Task::fencing) is_fenced_ = false;
    return fail(cause);
  }
  is_fenced_ = false;
  must_read_ = true;
  if (reply)
    return fail(reply->code == Code::bad_version ? "another dashboard is the leader" : cause);
  troubles_.note(Task::fencing, cause);
  return std::unexpected(reply.error());
}

void ZooKeeperStore::end_write(Result<> done) {
  CHECK(!writes_.empty());
  OnDone on_done = std::move(writes_.front().on_done);
  writes_.pop_front();
  if (!writes_.empty()) send_next();
  on_done(std::move(done));
}

void ZooKeeperStore::publish_proxies(const std::vector<std::string>& running) {
  if (leads()) return proxies_.show(running);
  troubles_.clear(Task::announcing);
}

}  // namespace banyan::dashboard
