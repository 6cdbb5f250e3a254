#include "data/time_series/label_index.h"

#include <bit>

#include "base/check.h"

namespace banyan::time_series {
namespace {

constexpr std::size_t kPostingsOfChainMax = 2;  // on average

}  // namespace

std::uint64_t LabelIndex::hash_of(const Label& label, const HashSecret& secret) {
  return hash_bytes(label.value, {hash_bytes(label.name, secret), secret.b});
}

void LabelIndex::link(Posting& posting) {
  Chain& home = chain(posting.hash);
  posting.next = std::exchange(home.first, &posting);
  posting.previous = &home.first;
  if (posting.next != nullptr) posting.next->previous = &posting.next;
  ++home.size;
}

void LabelIndex::resize(std::size_t chain_count) {
  for (const Chain& old : std::exchange(chains_, std::vector<Chain>(chain_count)))
    for (Posting* each = old.first; each != nullptr;) link(*std::exchange(each, each->next));
}

void LabelIndex::add(Series& series, Bytes key, const HashSecret& secret) {
  run_watchers();
  CHECK(series.postings_ == nullptr);
  series.set_name(key);
  const std::size_t count = series.identity().label_count();
  if (count == 0) return;
  postings_ += count;
  if (postings_ > kPostingsOfChainMax * chains_.size())
    resize(std::bit_ceil(postings_ / kPostingsOfChainMax + 1));
  series.postings_ = std::make_unique<Posting[]>(count);
  Posting* posting = series.postings_.get();
  series.identity().for_each_label([&](const Label& label) {
    *posting = {nullptr, nullptr, &series, hash_of(label, secret)};
    link(*posting++);
  });
}

void LabelIndex::remove(Series& series) {
  run_watchers();
  if (series.postings_ == nullptr) return;
  for (const Posting& each : std::span(series.postings_.get(), series.identity().label_count())) {
    *each.previous = each.next;
    if (each.next != nullptr) each.next->previous = each.previous;
    --chain(each.hash).size;
    --postings_;
  }
  series.postings_.reset();
  if (postings_ < chains_.size() / 4) resize(postings_ == 0 ? 0 : chains_.size() / 2);
}

void LabelIndex::watch(std::weak_ptr<Watcher> watcher) {
  std::erase_if(watchers_, [](const auto& each) { return each.expired(); });
  watchers_.push_back(std::move(watcher));
}

void LabelIndex::run_all_watchers() {
  for (const std::weak_ptr<Watcher>& each : std::exchange(watchers_, {}))
    if (const std::shared_ptr<Watcher> watcher = each.lock()) (*watcher)();
}

}  // namespace banyan::time_series
