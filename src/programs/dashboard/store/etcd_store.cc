#include "programs/dashboard/store/etcd_store.h"

#include <utility>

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

// `revision`: of the last change of the key; 0: there is no such key. `requests` is an array.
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

EtcdStore::EtcdStore(Loop& loop, std::unique_ptr<HttpClient> http, std::vector<Address> servers,
                     const std::string& prefix, std::string page)
    : loop_(loop),
      etcd_(std::move(http), std::move(servers)),
      prefix_(prefix + "/"),
      page_(std::move(page)) {
  look();
}

EtcdStore::~EtcdStore() { loop_.cancel(timer_); }

void EtcdStore::look() {
  keep_lease();
  has_written_ = false;
  const std::string end = to_base64(prefix_.substr(0, prefix_.size() - 1) + char{'/' + 1});
  etcd_.call("kv/range",
             json::write_object({{"key", key("")},
                                 {"range_end", end},
                                 {"min_mod_revision", std::to_string(revision_ + 1)}}),
             kPatience, [this](const Result<Value>& reply) {
               trouble_ = reply ? "" : reply.error().describe();
               const bool is_whole = !reply || (!has_written_ && merge(*reply));
               if (reply && is_whole) judge_leader();
               timer_ = loop_.call_after(is_whole ? kInterval : 0us, [this] { look(); });
               const bool is_leading = leads();
               const bool has_turned = std::exchange(was_leading_, is_leading) != is_leading;
               if (std::exchange(has_news_, false) || has_turned) on_change();
             });
}

// False: keys have gone, and all must be read.
bool EtcdStore::merge(const Value& reply) {
  const std::int64_t revision = number(member(reply, "header"), "revision");
  const bool is_all = revision_ == 0;
  Records found;
  Holder holder;
  for (const Value& each : member(reply, "kvs").items) {
    std::string name = from_base64(member(each, "key").text).substr(prefix_.size());
    std::string value = from_base64(member(each, "value").text);
    if (name == kLeaderKey) {
      holder = {std::move(value), number(each, "lease"), number(each, "mod_revision")};
    } else {
      found[std::move(name)] = std::move(value);
    }
  }
  if (is_all || holder.revision != 0) holder_ = std::move(holder);
  if (!is_all) {
    Records all = records_;
    for (auto& [name, record] : found) all[name] = std::move(record);
    found = std::move(all);
  }
  const std::size_t count = found.size() + (holder_.revision == 0 ? 0 : 1);
  if (revision < revision_ || !std::cmp_equal(count, number(reply, "count"))) {
    revision_ = 0;
    return false;
  }
  revision_ = revision;
  has_news_ |= is_all || found != records_;  // that there are none is news, too
  records_ = std::move(found);
  return true;
}

void EtcdStore::judge_leader() {
  const bool is_mine = lease_ != 0 && holder_.lease == lease_;
  fence_ = is_mine && holder_.revision >= fence_min_ ? holder_.revision : 0;
  if (holder_.revision == 0 || (is_mine && fence_ == 0)) take_key();
}

void EtcdStore::keep_lease() {
  const Instant asked = loop_.now();
  if (asked - renewed_ < kRenewal) return;
  renewed_ = asked;
  const bool is_new = lease_ == 0;
  etcd_.call(
      is_new ? "lease/grant" : "lease/keepalive",
      json::write_object({{"ID", std::to_string(lease_)}, {"TTL", std::to_string(kLeaseSeconds)}}),
      kPatience, [this, asked, is_new](const Result<Value>& reply) {
        if (!reply) return;
        const Value& lease = is_new ? *reply : member(*reply, "result");
        const std::int64_t seconds = number(lease, "TTL");
        // Others may have thought that it does not lead: it begins anew, with the next
        // look().
        const bool has_lapsed = fence_ != 0 && !leads();
        lease_ = seconds == 0 ? 0 : number(lease, "ID");
        lease_end_ = asked + std::chrono::seconds(seconds);
        if (has_lapsed) fence_ = 0;
        if (has_lapsed && std::exchange(was_leading_, false)) on_change();
      });
}

// The next look() finds out whether it has worked.
void EtcdStore::take_key() {
  if (lease_ == 0) return;
  const auto put = [this](json::Writer& out) { write_put(out, key(kLeaderKey), page_, lease_); };
  etcd_.call("kv/txn", transaction(key(kLeaderKey), holder_.revision, json::array({put})),
             kPatience, [](const Result<Value>&) {});
}

void EtcdStore::write(std::vector<Change> changes, OnDone on_done) {
  writes_.push_back({std::move(changes), std::move(on_done)});
  if (writes_.size() == 1) send_next();
}

void EtcdStore::send_next() {
  if (!leads()) {
    loop_.call_after(0us, [this] {
      end_write(fail(trouble_.empty() ? "no dashboard leads at the moment" : trouble_));
    });
    return;
  }
  const auto requests =
      json::list(writes_.front().changes, [this](json::Writer& out, const Change& change) {
        if (!change.record) return write_delete(out, key(change.name));
        write_put(out, key(change.name), *change.record, 0);
      });
  etcd_.call("kv/txn", transaction(key(kLeaderKey), fence_, requests), kPatience,
             [this](const Result<Value>& reply) {
               if (!reply) {
                 trouble_ = reply.error().describe();
                 const bool is_sent = reply.error().code() != Errc::closed;
                 return end_write(fail(is_sent ? Errc::timed_out : Errc::closed, trouble_));
               }
               if (member(*reply, "succeeded").integer == 0)
                 return end_write(fail("another dashboard leads"));
               has_written_ = true;
               if (number(member(*reply, "header"), "revision") > revision_)
                 make_changes(writes_.front().changes, records_);
               end_write({});
             });
}

void EtcdStore::end_write(Result<> done) {
  CHECK(!writes_.empty());
  if (!done) fence_min_ = std::max(fence_min_, std::exchange(fence_, 0) + 1);
  OnDone on_done = std::move(writes_.front().on_done);
  writes_.pop_front();
  if (!writes_.empty()) send_next();
  on_done(std::move(done));
}

}  // namespace banyan::dashboard
