#include "node/active/site_check.h"

#include <fmt/core.h>

#include "node/storage/digest.h"

namespace banyan::node {

namespace {

constexpr std::uint64_t kKeysPerStep = 1000;

std::string digest_of(const store::Entry* entry) {
  if (entry == nullptr) return "";
  Digest digest;
  digest.add_value(*entry);
  return fmt::format("{}:{}:{}", digest.text(), entry->expiry(),
                     hash_bytes(active::groups_text(*entry), {1, 2}));
}

// Calls visit(database, key, digest, whether this site has that digest) for keys at rest.
template <class Visit>
void for_each_at_rest(SiteContext& context, Bytes keys, const Visit& visit) {
  context.data.alone([&] {
    (void)context.data.index_some(SIZE_MAX);
    for (active::Unpacker in(keys); !in.is_at_end();) {
      const auto database = static_cast<unsigned>(in.number(UINT16_MAX));
      const Bytes key = in.text(), digest = in.text();
      if (!context.data.site().journal().has_writes(database, key))
        visit(database, key, digest, digest_of(context.data.find(database, key)) == digest);
    }
  });
}

}  // namespace

SiteCheck::SiteCheck(SiteContext& context, SitePeer& peer, const DeferredReply& client)
    : context_(context), client_(client) {
  for (const SiteLink& link : peer.links()) targets_.emplace_back(context.node, link);
}

bool SiteCheck::step() {
  for (Target& target : targets_) {
    if (target.connection.has_failed()) {
      answer_error(client_, "ERR The other site does not respond.");
      return false;
    }
    if (target.connection.awaited() > 0) return true;
  }
  if (database_ < context_.node.keyspace().database_count() && found_.size() < kKeysPerStep) {
    ask();
    context_.node.wake_main();
    return true;
  }
  answer(client_, [keys = std::move(found_)](resp::ReplyWriter& reply) {
    reply.array(keys.size());
    for (const auto& [database, key] : keys) {
      reply.array(2);
      reply.integer(database);
      reply.bulk(key);
    }
  });
  return false;
}

void SiteCheck::ask() {
  std::map<Target*, active::Packer> questions;
  cursor_ = context_.node.keyspace().scan(
      database_, cursor_, kKeysPerStep, [&](const store::Entry& entry) {
        for (Target& target : targets_)
          if (target.slots.at(store::slot_of(entry.key())) &&
              !entry.is_expired(context_.data.now()))
            questions[&target].add(database_, entry.key(), digest_of(&entry));
      });
  if (cursor_ == 0) ++database_;
  for (Target& target : targets_)
    if (questions.contains(&target))
      target.connection.ask({"COMPARE", questions[&target].bytes},
                            [this](const resp::Value& reply) { take(reply.text); });
}

std::string SiteCheck::compare(SiteContext& context, Bytes question) {
  active::Packer out;
  for_each_at_rest(context, question,
                   [&](unsigned database, Bytes key, Bytes digest, bool is_same) {
                     if (!is_same) out.add(database, key, digest);
                   });
  return std::move(out.bytes);
}

// A key that has changed here since the request was sent proves nothing, and is not reported.
void SiteCheck::take(Bytes differing) {
  for_each_at_rest(context_, differing, [&](unsigned database, Bytes key, Bytes, bool is_same) {
    if (is_same) found_.emplace_back(database, key);
  });
}

}  // namespace banyan::node
