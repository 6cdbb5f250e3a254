#include "node/cluster/slot_migration/digest_walk.h"

#include "data/persist/checksum_format.h"

namespace banyan::node {
namespace {

// The only output of the format is the checksum.
ChunkWorker::Work collect_output() {
  return [sum = std::string()](Bytes chunk, bool, std::string& out) mutable {
    out = sum += chunk;
    return Result<>();
  };
}

RdbWalk::Options digest_options(const cluster::SlotSet& slots) {
  RdbWalk::Options options = walk_options(slots);
  options.format = std::make_shared<persist::ChecksumFormat>();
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
                       Over over)
    : worker_(node.main_worker()),
      abandoned_(abandoned),
      walk_(std::make_unique<RdbWalk>(node, digest_options(slots), worker_.loop().unix_ms())),
      digester_(node, collect_output(),
                [over = std::move(over)](Result<std::string> digest, bool is_last) mutable {
                  if (is_last || !digest)
                    std::exchange(over, [](const auto&) {})(std::move(digest));
                }) {
  walk_->add_target(digester_);
}

DigestWalk::~DigestWalk() { abandoned_.take(std::move(walk_)); }

}  // namespace banyan::node
