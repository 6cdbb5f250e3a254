#include "data/persist/stream_loader.h"

#include <fmt/core.h>

#include "data/values/stream.h"

namespace banyan::persist {
namespace {

using values::kRawStreamIdBytes;
using values::StreamBlock;
using values::StreamConsumer;
using values::StreamEntry;
using values::StreamGroup;
using values::StreamId;
using values::StreamPending;
using values::StreamProducers;
using values::StreamValue;

Result<StreamId> read_id(RdbReader& reader) {
  TRY(const std::uint64_t ms, reader.length());
  TRY(const std::uint64_t seq, reader.length());
  return StreamId{ms, seq};
}

Result<StreamId> read_raw_id(RdbReader& reader) {
  TRY(const Bytes raw, reader.raw(kRawStreamIdBytes));
  return values::read_raw_stream_id(raw.data());
}

// The payload is a tree of rows. Each function that reads something leaves in `tasks_` what must
// follow it, the last first.
class StreamLoader final : public ValueLoader {
 public:
  StreamLoader(RdbType type, Bytes key, const LoadOptions& options)
      : type_(type), key_(key), options_(options) {
    if (type >= RdbType::stream_with_producers) expect(&StreamLoader::read_producer_limits);
    expect(&StreamLoader::read_counters);
    expect(&StreamLoader::read_block_count);
  }

  Result<bool> step(RdbReader& reader) override {
    const std::size_t at = tasks_.size() - 1;
    TRY_DO((this->*tasks_[at].read)(reader));
    if (--tasks_[at].times == 0) tasks_.erase(tasks_.begin() + static_cast<std::ptrdiff_t>(at));
    return tasks_.empty();
  }
  store::Entry* take() override {
    store::Entry* const entry = store::Entry::make_collection(key_, values::Type::stream);
    values::Stream::of(entry->body()) = std::move(stream_);
    return entry;
  }
  std::size_t forget() override {
    if (blocks_.size() < 2) return 0;
    StreamValue::Blocks last;  // the next block is compared with it
    last.append(std::move(blocks_.back()));
    blocks_.erase(blocks_.last());
    return StreamValue::load(std::exchange(blocks_, std::move(last)), {}).memory_bytes();
  }

 private:
  using Read = Result<> (StreamLoader::*)(RdbReader&);
  struct Task {
    Read read;
    std::uint64_t times;
  };

  void expect(Read read, std::uint64_t times = 1) {
    if (times != 0) tasks_.push_back({read, times});
  }
  Result<> expect_row(RdbReader& reader, Read read) {
    TRY(const std::uint64_t count, reader.length());
    expect(read, count);
    return {};
  }

  Result<> read_block_count(RdbReader& reader) {
    return expect_row(reader, &StreamLoader::read_block);
  }
  Result<> read_block(RdbReader& reader) {
    TRY(const Bytes raw, reader.string(room_));
    if (raw.size() != kRawStreamIdBytes) return reader.corrupt("stream: a block has no valid ID");
    const StreamId id = values::read_raw_stream_id(raw.data());
    if (StreamEntry last; !blocks_.empty() && id <= before_ && blocks_.back().live() > 0) {
      blocks_.back() = blocks_.back().without_tombstones();  // see StreamBlock::decode()
      if (blocks_.back().last(last)) before_ = last.id;
    }
    if (!blocks_.empty() && id <= before_)
      return reader.corrupt("stream: the blocks are not in ascending order");
    TRY(const Bytes bytes, reader.string(room_));
    auto block = StreamBlock::decode(id, bytes);
    if (!block) return reader.corrupt(block.error().text());
    StreamEntry last;
    before_ = block->last(last) ? last.id : id;
    blocks_.append(*std::move(block));
    return {};
  }

  Result<> read_counters(RdbReader& reader) {
    TRY(const std::uint64_t size, reader.length());
    StreamValue::Counters counters;  // an old type does not say how many were added
    TRY(counters.last_id, read_id(reader));
    if (type_ != RdbType::stream_listpacks) {
      TRY_DO(read_id(reader));  // the first ID: it is seen from the entries
      TRY(counters.max_deleted_id, read_id(reader));
      TRY(counters.entries_added, reader.length());
    }
    TRY_DO(expect_row(reader, &StreamLoader::read_group));
    stream_ = StreamValue::load(std::exchange(blocks_, {}), counters);
    if (options_.remark != nullptr) note_corrections(size, counters, *options_.remark);
    return {};
  }
  // Redis takes the counts of a file as they are, and versions of it have written wrong ones. They
  // can be seen from the entries.
  void note_corrections(std::uint64_t size, const StreamValue::Counters& counters,
                        std::string& remark) const {
    if (stream_.size() != size)
      remark = fmt::format("the stream's stored length was {}, but it has {} entries", size,
                           stream_.size());
    else if (stream_.counters().last_id != counters.last_id)
      remark = "the stream's last ID was lower than the ID of an entry";
    else if (type_ != RdbType::stream_listpacks &&
             stream_.entries_added() != counters.entries_added)
      remark = "the stream's count of added entries was lower than its length";
  }

  Result<> read_group(RdbReader& reader) {
    TRY(const Bytes name, reader.string(room_));
    TRY(const StreamId last_id, read_id(reader));
    std::int64_t entries_read = stream_.entries_up_to(last_id);
    if (type_ != RdbType::stream_listpacks) {
      TRY(const std::uint64_t raw, reader.length());
      entries_read = static_cast<std::int64_t>(raw);
      if (entries_read < StreamGroup::kReadUnknown)
        return reader.corrupt("stream: a group has a negative count of entries read");
    }
    TRY(unowned_, reader.length());
    group_ = stream_.create_group(name, last_id, entries_read);
    if (group_ == nullptr) return reader.corrupt("stream: two groups have the same name");
    expect(&StreamLoader::end_group);
    if (type_ == RdbType::stream_with_released) expect(&StreamLoader::read_released_count);
    expect(&StreamLoader::read_consumer_count);
    expect(&StreamLoader::read_pending, unowned_);
    return {};
  }
  Result<> read_pending(RdbReader& reader) {
    StreamPending pending;
    TRY(pending.id, read_raw_id(reader));
    TRY(pending.delivered, reader.milliseconds());
    TRY(pending.deliveries, reader.length());
    if (!group_->pending().empty() && pending.id <= group_->pending().back().id)
      return reader.corrupt("stream: the pending entries are not in ascending order");
    group_->append_pending(pending);
    return {};
  }
  Result<> read_consumer_count(RdbReader& reader) {
    return expect_row(reader, &StreamLoader::read_consumer);
  }
  Result<> read_consumer(RdbReader& reader) {
    TRY(const Bytes name, reader.string(room_));
    TRY(const UnixMs seen, reader.milliseconds());
    UnixMs active = seen;
    if (type_ >= RdbType::stream_listpacks_3) {
      TRY(active, reader.milliseconds());
    }
    TRY_DO(expect_row(reader, &StreamLoader::read_owned));
    consumer_ = group_->create_consumer(name, seen);
    if (consumer_ == nullptr)
      return reader.corrupt("stream: a group has two consumers with the same name");
    consumer_->active = active;
    return {};
  }
  Result<StreamId> read_unowned_id(RdbReader& reader, Bytes complaint) {
    TRY(const StreamId id, read_raw_id(reader));
    const StreamPending* const found = group_->find_pending(id);
    if (found == nullptr || found->consumer != nullptr) return reader.corrupt(complaint);
    --unowned_;
    return id;
  }
  Result<> read_owned(RdbReader& reader) {
    constexpr Bytes kComplaint =
        "stream: a consumer owns an entry that is not pending or belongs to another consumer";
    TRY(const StreamId id, read_unowned_id(reader, kComplaint));
    group_->assign(id, *consumer_);
    return {};
  }
  Result<> read_released_count(RdbReader& reader) {
    return expect_row(reader, &StreamLoader::read_released);
  }
  Result<> read_released(RdbReader& reader) {
    TRY(const StreamId id,
        read_unowned_id(reader, "stream: a released entry is not pending, or has a consumer"));
    group_->release(id);
    stream_.mark_released();
    return {};
  }
  Result<> end_group(RdbReader& reader) {  // NOLINT(readability-make-member-function-const)
    if (unowned_ != 0) return reader.corrupt("stream: a pending entry has no consumer");
    return {};
  }

  Result<> read_producer_limits(RdbReader& reader) {
    using Limits = StreamProducers::Limits;
    Limits limits;
    TRY(limits.seconds, reader.length());
    TRY(limits.size, reader.length());
    if (limits.seconds < 1 || limits.seconds > Limits::kSecondsMax || limits.size < 1 ||
        limits.size > Limits::kSizeMax)
      return reader.corrupt("stream: the limits for idempotent producers are out of range");
    TRY(const std::uint64_t count, reader.length());
    producers_.emplace(limits);
    expect(&StreamLoader::end_producers);
    expect(&StreamLoader::read_producer, count);
    return {};
  }
  Result<> read_producer(RdbReader& reader) {
    TRY(producer_, reader.string(room_));
    return expect_row(reader, &StreamLoader::read_record);
  }
  Result<> read_record(RdbReader& reader) {
    TRY(const Bytes name, reader.string(room_));
    TRY(const StreamId id, read_id(reader));
    if (producer_.empty() || name.empty())
      return reader.corrupt("stream: a producer's record has an empty name");
    producers_->remember(producer_, name, id);
    return {};
  }
  // Redis writes this part for every stream. It is kept only if it says something, so that other
  // streams can be written in an older type again.
  Result<> end_producers(RdbReader& reader) {
    using Limits = StreamProducers::Limits;
    TRY(producers_->added, reader.length());
    TRY(producers_->duplicates, reader.length());
    const config::Encodings defaults, &settings = options_.limits;
    const bool has_own_limits =
        producers_->limits() != Limits{settings.stream_idmp_seconds, settings.stream_idmp_size} &&
        producers_->limits() != Limits{defaults.stream_idmp_seconds, defaults.stream_idmp_size};
    if (has_own_limits || !producers_->all().empty()) stream_.set_producers(*std::move(producers_));
    return {};
  }

  const RdbType type_;
  const Bytes key_;
  const LoadOptions options_;
  std::vector<Task> tasks_;
  std::string room_, producer_;
  StreamValue::Blocks blocks_;
  StreamId before_;  // the last ID in the blocks
  StreamValue stream_;
  StreamGroup* group_ = nullptr;
  StreamConsumer* consumer_ = nullptr;
  std::uint64_t unowned_ = 0;  // pending entries of the group that have no consumer yet
  std::optional<StreamProducers> producers_;
};

}  // namespace

std::unique_ptr<ValueLoader> stream_loader(RdbType type, Bytes key, const LoadOptions& options) {
  return std::make_unique<StreamLoader>(type, key, options);
}

}  // namespace banyan::persist
