// Series: a time series, with its options, its labels and its compaction rules.
//
// Vocabulary   A *rule* aggregates the samples of a *source* into a *destination*, which is another
//              key. Its *open* bucket is the one that has not been written there yet. The source
//              and the destination name each other, and each of those names is a *link*.
//              A sample is *expired* if it is older than the newest one by more than the retention.
// Invariants   A link may be stale, because a key can vanish at any time. A rule holds only while
//              both links are there (commands/time_series/links.h).
// Threads      The holder of the key's lock. A view or a reader may be used on another thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "data/encodings/figures.h"
#include "data/encodings/loan.h"
#include "data/encodings/recipe.h"
#include "data/time_series/accumulator.h"
#include "data/time_series/identity.h"
#include "data/time_series/samples.h"

namespace banyan::json {
class Writer;
}

namespace banyan::time_series {

using config::DuplicatePolicy;
using Options = config::SeriesOptions;

struct Rule {
  std::string destination;
  std::int64_t duration = 1, alignment = 0;
  Accumulator gathered = {};  // of the open bucket
  std::optional<Bucket> open = {};

  Bucket bucket_of(Timestamp time) const { return Bucket::of(time, duration, alignment); }
};

struct Links {
  std::optional<std::string> source;
  std::vector<Rule> rules;
};

// The bytes of an Identity, which follow the header.
struct IdentityBlock {
  std::uint32_t holders;
  std::uint32_t size;

  static Shared<IdentityBlock> make(Bytes packed);
  static void destroy(IdentityBlock* block);
  Identity identity() const { return Identity({reinterpret_cast<const char*>(this + 1), size}); }
};

// What a query needs of a series. It does not change when the series does.
struct View {
  Shared<IdentityBlock> block;
  Samples samples;
  Timestamp horizon = 0;              // earlier samples are expired
  std::optional<Sample> latest = {};  // for LATEST: the open bucket of the rule that fills it

  Identity identity() const { return block->identity(); }
};

// The place of a series in the list of one of its labels (label_index.h).
struct Posting {
  Posting* next;
  Posting** previous;
  const class Series* series;
  std::uint64_t hash;
};

enum class Added : std::uint8_t {
  appended,
  inserted,  // before the newest sample
  replaced,
  kept,     // the timestamp has this value already, or the policy prefers the old one
  ignored,  // because of IGNORE
  expired,
  refused  // by the policy
};

class Series {
 public:
  Identity identity() const { return block_ ? block_->identity() : Identity({"\0", 1}); }
  // A series that is in a LabelIndex must leave it for these two changes.
  void set_name(Bytes name);
  void set_labels(Bytes packed_labels);

  const Samples& samples() const { return samples_; }
  Timestamp horizon() const {
    if (options.retention == 0 || samples_.empty()) return 0;
    return std::max<Timestamp>(samples_.last().time - options.retention, 0);
  }
  View view() const { return {block_, samples_, horizon()}; }

  // Requires: the time is not negative, and the policy is set.
  Added add(Sample sample, DuplicatePolicy policy);
  std::size_t erase(Timestamp from, Timestamp to);
  // For loaders. Requires: these samples are the newest.
  void append_loaded(Sample sample) { (void)samples_.append(sample, chunk_limit()); }
  void append_loaded(Shared<Chunk> chunk) { samples_.append_chunk(std::move(chunk)); }

  const Links* links() const { return links_.get(); }  // null if it has never had one
  Links& links_to_change();

  // What data/values/opaque_body.h asks for.
  Series copy() const;
  std::size_t memory_bytes() const;
  std::size_t page_count() const { return 1 + samples_.chunk_count(); }
  std::shared_ptr<encodings::Loan> share_with(Series& reader);
  encodings::Loan* loan() const { return encodings::Loan::is_on(loan_) ? loan_.get() : nullptr; }
  std::uint64_t saved_version() const;
  std::uint64_t defragment(BlockMover& mover, std::uint64_t cursor);
  void write_json(json::Writer& out) const;

  Options options;

 private:
  friend class LabelIndex;

  ChunkLimit chunk_limit() const;
  Added add_late(Sample sample, DuplicatePolicy policy);
  void set_identity(Bytes name, Bytes packed_labels);
  void leave_to_readers(std::size_t bytes_before);

  Samples samples_;
  std::unique_ptr<Links> links_;
  Shared<IdentityBlock> block_;
  std::unique_ptr<Posting[]> postings_;  // one for each label, while it is in an index
  std::shared_ptr<encodings::Loan> loan_;
};

// The form of RedisTimeSeries. Version 8 is written, or 9 if a rule needs it.
inline constexpr std::uint64_t kSavedVersionMax = 9;
void save(encodings::FigureWriter& out, const Series& series);
encodings::LoaderOf<Series> series_loader(std::uint64_t version);

// Only Banyan takes a series in pieces, because no command of Redis restores a rule's open bucket.
bool is_divided(const Series& series, const encodings::Division& division);
bool write_recipe(encodings::RecipeWriter& out, const Series& series);

}  // namespace banyan::time_series
