#include "node/cluster/slot_migration/digest_walk.h"

#include "data/persist/checksum_format.h"
#include "data/persist/rdb_loader.h"
#include "data/persist/values.h"
#include "node/storage/digest.h"

namespace banyan::node {
namespace {

class Digester final : private persist::RdbSink {
 public:
  Digester() : loader_(*this, {.verify_checksum = false}) {}

  Result<> take(Bytes chunk, bool is_last, std::string& out) {
    if (!chunk.empty()) TRY_DO(loader_.feed(chunk));
    if (is_last) out = all_.text();
    return {};
  }

 private:
  Result<> on_aux(Bytes, Bytes) override { return {}; }
  Result<> on_select(std::uint64_t database) override {
    database_ = std::to_string(database);
    return {};
  }
  Result<> on_resize(std::uint64_t, std::uint64_t) override { return {}; }
  Result<> on_function(Bytes) override { return {}; }
  Result<> on_end() override { return {}; }
  std::optional<persist::LargeValue::Options> on_large_value(Bytes) override {
    return persist::LargeValue::Options();
  }
  Result<> on_key(const persist::RdbKey& key) override {
    TRY(store::Entry * entry, load_value(key, {.limits = limits_, .keep_expired = true}));
    if (entry == nullptr) return {};
    Digest digest;
    digest.mix(database_);
    digest.mix(key.key);
    digest.add_value(*entry);
    store::Entry::destroy(entry);
    if (key.meta.expires_at) digest.mix(std::to_string(*key.meta.expires_at));
    all_.add_unordered(digest);
    return {};
  }

  persist::RdbLoader loader_;
  std::string database_;
  values::EncodingLimits limits_;
  Digest all_;
};

ChunkWorker::Work work_for(bool is_checksum) {
  if (!is_checksum)
    return [digester = std::make_shared<Digester>()](Bytes chunk, bool is_last, std::string& out) {
      return digester->take(chunk, is_last, out);
    };
  return [sum = std::string()](Bytes chunk, bool, std::string& out) mutable {
    out = sum += chunk;
    return Result<>();
  };
}

RdbWalk::Options digest_options(const cluster::SlotSet& slots, bool is_checksum) {
  RdbWalk::Options options = walk_options(slots);
  if (is_checksum) options.format = std::make_shared<persist::ChecksumFormat>();
  return options;
}

}  // namespace

RdbWalk::Options walk_options(const cluster::SlotSet& slots) {
  auto chosen = std::make_shared<std::vector<bool>>(kClusterSlots);
  slots.for_each([&](cluster::Slot slot) { (*chosen)[slot] = true; });
  return {.encoding = {.compression = persist::Compression::off, .checksum = false},
          .info = {},
          .only = chosen};
}

DigestWalk::DigestWalk(Node& node, AbandonedWalks& abandoned, const cluster::SlotSet& slots,
                       bool is_checksum, Over over)
    : worker_(node.main_worker()),
      abandoned_(abandoned),
      walk_(std::make_unique<RdbWalk>(node, digest_options(slots, is_checksum),
                                      worker_.loop().unix_ms())),
      digester_(node, work_for(is_checksum),
                [over = std::move(over)](Result<std::string> digest, bool is_last) mutable {
                  if (is_last || !digest)
                    std::exchange(over, [](const auto&) {})(std::move(digest));
                }) {
  walk_->add_target(digester_);
}

DigestWalk::~DigestWalk() { abandoned_.take(std::move(walk_)); }

}  // namespace banyan::node
