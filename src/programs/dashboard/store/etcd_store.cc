#include "programs/dashboard/store/etcd_store.h"

#include <algorithm>
#include <utility>

#include "base/base64.h"
#include "base/check.h"
#include "json/reader.h"
#include "json/writer.h"
#include "programs/dashboard/store/file_store.h"

namespace banyan::dashboard {
namespace {

using json::member;
using resp::Value;

constexpr Bytes kLeaderKey = "leader";

void write_put(json::Writer& out, const std::string& key, Bytes value, std::int64_t lease) {
  out.object({{"request_put", json::object({{"key", key},
                                            {"value", to_base64(value)},
                                            {"lease", std::to_string(lease)}})}});
}

void write_delete(json::Writer& out, const std::string& key) {
  out.object({{"request_delete_range", json::object({{"key", key}})}});
}

// Returns a transaction that runs the array `requests` if the key was last changed at `revision`. A
// revision of 0 means that the key must not exist.
std::string transaction(const std::string& key, std::int64_t revision, const json::Item& requests) {
  const auto comparison = [&](json::Writer& out) {
    out.object({{"key", key},
                {"target", "MOD"},
                {"result", "EQUAL"},
                {"mod_revision", std::to_string(revision)}});
  };
  return json::write_object({{"compare", json::array({comparison})}, {"success", requests}});
}

}  // namespace

EtcdStore::EtcdStore(Loop& loop, std::unique_ptr<HttpClient> http, const StorePlace& place,
                     std::string page, StoreLog log)
    : loop_(loop),
      etcd_(loop, std::move(http), place),
      prefix_("/" + place.name + "/"),
      page_(std::move(page)),
      troubles_(loop, "etcd has not answered yet", std::move(log)) {
  keep_lease();
  look();
}

EtcdStore::~EtcdStore() {
  loop_.cancel(look_timer_);
  loop_.cancel(lease_timer_);
}

// ---- Reading.

void EtcdStore::look() {
  has_written_ = false;
  const Instant now = loop_.now();
  // A restored etcd can have older records under any revision. It cannot be restored without a
  // pause, though, in which this dashboard has had errors or has been frozen.
  if (now - answered_ > kRequestTimeout) needs_all_ = true;
  const bool is_all = needs_all_;
  const std::string end = to_base64(prefix_.substr(0, prefix_.size() - 1) + char{'/' + 1});
  etcd_.call("kv/range",
             json::write_object({{"key", key("")},
                                 {"range_end", end},
                                 {"min_mod_revision", std::to_string(is_all ? 1 : revision_ + 1)}}),
             is_all ? kFullReadTimeout : kRequestTimeout,
             [this, is_all](const Result<Value>& reply) { end_look(reply, is_all); });
}

void EtcdStore::end_look(const Result<Value>& reply, bool is_all) {
  bool is_urgent = false;
  if (reply) {
    troubles_.clear(Task::reading);
    const bool is_late = loop_.now() - std::exchange(answered_, loop_.now()) > kRequestTimeout;
    if (!has_written_) needs_all_ = !merge(*reply, is_all) || (is_late && !is_all);
    if (!has_written_ && !needs_all_) check_leadership(is_all);
    is_urgent = has_written_ || needs_all_;
  } else {
    troubles_.note(Task::reading, reply.error().describe());
    needs_all_ = true;
    if (reply.error().code() == Errc::no_auth) give_up_fence();
  }
  look_timer_ = loop_.call_after(is_urgent ? 0us : kInterval, [this] { look(); });
  const bool is_leading = leads();
  const bool has_turned = std::exchange(was_leading_, is_leading) != is_leading;
  if (std::exchange(has_news_, false) || has_turned) on_change();
}

// Returns false if all records must be read again, because keys were deleted or this is a different
// etcd.
bool EtcdStore::merge(const Value& reply, bool is_all) {
  const Value& header = member(reply, "header");
  const std::int64_t revision = number(header, "revision");
  const std::string& cluster = member(header, "cluster_id").text;
  if (revision < revision_ || cluster != cluster_) {
    give_up_fence();
    if (!is_all) return false;
  }
  Records found = is_all ? Records() : records_;
  Holder holder = is_all ? Holder() : holder_;
  for (const Value& each : member(reply, "kvs").items) {
    const std::string path = from_base64(member(each, "key").text);
    if (!path.starts_with(prefix_)) continue;
    std::string name = path.substr(prefix_.size());
    std::string value = from_base64(member(each, "value").text);
    if (name == kLeaderKey) {
      holder = {std::move(value), number(each, "lease"), number(each, "mod_revision")};
    } else {
      found[std::move(name)] = std::move(value);
    }
  }
  const std::size_t count = found.size() + (holder.revision == 0 ? 0 : 1);
  if (!is_all && !std::cmp_equal(count, number(reply, "count"))) return false;
  if (holder.revision != holder_.revision) held_since_ = loop_.now();
  holder_ = std::move(holder);
  has_news_ |= revision_ == 0 || found != records_;  // the first read counts even if it is empty
  revision_ = revision;
  cluster_ = cluster;
  records_ = std::move(found);
  return true;
}

// ---- Leading.

void EtcdStore::check_leadership(bool has_read_all) {
  const bool is_mine = lease_ != 0 && holder_.lease == lease_;
  if (is_mine && holder_.revision != spent_fence_) {
    if (has_read_all) fence_ = holder_.revision;
    needs_all_ = fence_ != holder_.revision;
    troubles_.clear(Task::electing);
    return;
  }
  fence_ = 0;
  // A tool that copies keys from one etcd to another leaves their leases behind.
  const bool is_orphan = holder_.lease == 0 && loop_.now() - held_since_ >= kOrphanAge;
  if (is_mine || holder_.revision == 0 || is_orphan) return take_key();
  // Its own key from an earlier lease does not show that writes work.
  if (holder_.page == page_) return;
  troubles_.clear(Task::electing);
  troubles_.clear(Task::writing);
}

// The next look() finds out whether this dashboard has obtained the key.
void EtcdStore::take_key() {
  if (lease_ == 0 || loop_.now() < next_election_) return;
  next_election_ = Instant::max();
  const auto put = [this](json::Writer& out) { write_put(out, key(kLeaderKey), page_, lease_); };
  etcd_.call("kv/txn", transaction(key(kLeaderKey), holder_.revision, json::array({put})),
             kRequestTimeout, [this](const Result<Value>& reply) {
               next_election_ = loop_.now() + (reply ? 0us : kRenewal);
               if (!reply) troubles_.note(Task::electing, reply.error().describe());
             });
}

void EtcdStore::give_up_fence() {
  if (fence_ != 0) spent_fence_ = std::exchange(fence_, 0);
}

void EtcdStore::keep_lease() {
  // etcd renews a lease even if it is full or refuses the user. A dashboard that has the key and
  // cannot lead must let it expire, so that the others can try, and either lead or report why not.
  if (idle_renewals_ >= kIdleRenewalsMax && fence_ == 0) lease_ = 0;
  const Instant asked = loop_.now();
  etcd_.call(
      lease_ == 0 ? "lease/grant" : "lease/keepalive",
      json::write_object({{"ID", std::to_string(lease_)}, {"TTL", std::to_string(kLeaseSeconds)}}),
      kRequestTimeout, [this, asked](const Result<Value>& reply) {
        lease_timer_ = loop_.call_at(asked + kRenewal, [this] { keep_lease(); });
        if (!reply) return troubles_.note(Task::renewing, reply.error().describe());
        troubles_.clear(Task::renewing);
        take_lease(*reply, asked);
      });
}

void EtcdStore::take_lease(const Value& lease, Instant asked) {
  const std::int64_t seconds = std::clamp<std::int64_t>(number(lease, "TTL"), 0, 3600);
  // If the lease may have lapsed, other dashboards may have assumed that there was no leader. This
  // dashboard then stops leading until the next look().
  const bool has_lapsed = fence_ != 0 && (!leads() || seconds == 0);
  const bool may_have_key = holder_.lease == lease_ || troubles_.has(Task::reading);
  idle_renewals_ = lease_ != 0 && fence_ == 0 && may_have_key ? idle_renewals_ + 1 : 0;
  lease_ = seconds == 0 ? 0 : number(lease, "ID");
  lease_end_ = asked + std::chrono::seconds(seconds);
  if (has_lapsed && !writes_.empty()) give_up_fence();  // the write may yet fail without an answer
  if (has_lapsed) fence_ = 0;
  if (has_lapsed && std::exchange(was_leading_, false)) on_change();
}

// ---- Writing.

void EtcdStore::write(std::vector<Change> changes, OnDone on_done) {
  writes_.push_back({std::move(changes), std::move(on_done)});
  if (writes_.size() == 1) send_next();
}

void EtcdStore::send_next() {
  if (!leads()) {
    loop_.call_after(0us, [this] {
      const std::string why = trouble();
      give_up_fence();
      end_write(fail(why.empty() ? "no dashboard is the leader at the moment" : why));
    });
    return;
  }
  const auto requests =
      json::list(writes_.front().changes, [this](json::Writer& out, const Change& change) {
        if (!change.record) return write_delete(out, key(change.name));
        write_put(out, key(change.name), *change.record, 0);
      });
  etcd_.call("kv/txn", transaction(key(kLeaderKey), fence_, requests), kRequestTimeout,
             [this](const Result<Value>& reply) { end_write(check_write(reply)); });
}

Result<> EtcdStore::check_write(const Result<Value>& reply) {
  if (!reply) {
    // Unless the request itself is at fault, taking the key again shows when etcd accepts writes.
    const bool is_invalid = reply.error().code() == Errc::syntax;
    troubles_.note(is_invalid ? Task::writing : Task::electing, reply.error().describe());
    if (!is_invalid) give_up_fence();
    return std::unexpected(reply.error());
  }
  if (member(*reply, "succeeded").integer == 0) {
    give_up_fence();
    return fail("another dashboard is the leader");
  }
  troubles_.clear(Task::writing);
  has_written_ = true;
  if (number(member(*reply, "header"), "revision") > revision_)
    make_changes(writes_.front().changes, records_);
  return {};
}

void EtcdStore::end_write(Result<> done) {
  CHECK(!writes_.empty());
  OnDone on_done = std::move(writes_.front().on_done);
  writes_.pop_front();
  if (!writes_.empty()) send_next();
  on_done(std::move(done));
}

}  // namespace banyan::dashboard
