#include "data/persist/value_stream.h"

#include <algorithm>
#include <vector>

#include <fmt/core.h>

namespace banyan::persist {
namespace {

using values::kRawStreamIdBytes;
using values::OrderedById;
using values::StreamBlock;
using values::StreamConsumer;
using values::StreamEntry;
using values::StreamGroup;
using values::StreamId;
using values::StreamPending;
using values::StreamProducers;
using values::StreamValue;

// --- Writing.

void append_id(std::string& out, StreamId id) {
  append_length(out, id.ms);
  append_length(out, id.seq);
}

void append_raw_id(std::string& out, StreamId id) {
  char raw[kRawStreamIdBytes];
  values::write_raw_stream_id(raw, id);
  out.append(raw, sizeof raw);
}

void append_time(std::string& out, UnixMs time) {
  out.append(reinterpret_cast<const char*>(&time), sizeof time);
}

// A number for each place in a row, 0 for its begin.
template <class T>
constexpr std::uint64_t kRun = values::OrderedById<T>::kRunMax;

// write(item) for each item of the row from number progress.next on. False when the piece is over
// first.
template <class T, class Write>
bool append_row(const values::OrderedById<T>& items, ValueProgress& progress, const Write& write) {
  const std::size_t first = items.begin().run;
  typename values::OrderedById<T>::Cursor at{first + progress.next / kRun<T>,
                                             progress.next % kRun<T>};
  for (; !progress.is_piece_over(); at = items.next(at)) {
    if (items.is_end(at)) return true;
    write(items.at(at));
  }
  progress.next = (at.run - first) * kRun<T> + at.item;
  return false;
}

// Writes a stream, or a piece of it: its rows, and what stands before each.
class Writer {
 public:
  using Row = ValueProgress::Row;
  Writer(std::string& out, const StreamValue& stream, ValueForm form, ValueProgress& progress)
      : out_(out),
        stream_(stream),
        type_(stream_rdb_type(stream, form.format)),
        compression_(form.compression),
        progress_(progress) {}

  // False when the piece was over first.
  bool write() {
    if (progress_.row == Row::begin) {
      append_length(out_, stream_.blocks().size());
      enter(Row::blocks);
    }
    if (progress_.row == Row::blocks) {
      if (!write_blocks()) return false;
      write_counters();
      progress_.group = stream_.groups().begin();
      enter(Row::group);
    }
    for (; progress_.group != stream_.groups().end(); ++progress_.group) {
      if (!write_group(progress_.group->first, progress_.group->second)) return false;
      enter(Row::group);
    }
    if (type_ != kStreamTypeWritten) write_producers();
    return true;
  }

 private:
  void enter(Row row) {
    progress_.row = row;
    progress_.next = 0;
  }

  bool write_blocks() {
    return append_row(stream_.blocks(), progress_, [&](const StreamBlock& block) {
      append_length(out_, kRawStreamIdBytes);
      append_raw_id(out_, block.id);
      append_string(out_, block.bytes(), compression_);
      progress_.spend(block.bytes().size());
    });
  }

  void write_counters() {
    append_length(out_, stream_.size());
    append_id(out_, stream_.last_id());
    append_id(out_, stream_.first_id());
    append_id(out_, stream_.max_deleted_id());
    append_length(out_, stream_.entries_added());
    append_length(out_, stream_.groups().size());
  }

  bool write_group(Bytes name, const StreamGroup& group) {
    if (progress_.row == Row::group) {
      append_string(out_, name, compression_);
      append_id(out_, group.last_id);
      append_length(out_, static_cast<std::uint64_t>(group.entries_read));
      append_length(out_, group.pending().size());
      progress_.spend(name.size());
      enter(Row::pending);
    }
    if (progress_.row == Row::pending) {
      if (!write_pending(group)) return false;
      append_length(out_, group.consumers().size() + (needs_stand_in(group) ? 1 : 0));
      progress_.consumer = group.consumers().begin();
      enter(Row::consumer);
    }
    for (; progress_.consumer != group.consumers().end(); ++progress_.consumer) {
      if (!write_consumer(*progress_.consumer->second)) return false;
      enter(Row::consumer);
    }
    write_released(group);
    return true;
  }

  bool needs_stand_in(const StreamGroup& group) const {
    return type_ != RdbType::stream_with_released && group.released_count() > 0;
  }

  // In older types they belong to a consumer that stands in for nobody. They have been idle since
  // 1970, so XAUTOCLAIM takes them at once.
  void write_released(const StreamGroup& group) {
    std::vector<StreamId> ids = group.released_ids();
    if (needs_stand_in(group)) {
      std::string name = "released";
      while (group.find_consumer(name) != nullptr) name += '+';
      append_string(out_, name, compression_);
      append_time(out_, 0);
      if (type_ != kStreamTypeWritten) append_time(out_, 0);
      std::ranges::sort(ids);
    } else if (type_ != RdbType::stream_with_released) {
      return;
    }
    append_length(out_, ids.size());
    for (const StreamId id : ids) append_raw_id(out_, id);
    progress_.spend(ids.size() * sizeof(StreamId));
  }

  void write_producers() {
    const config::Encodings defaults;
    const StreamProducers none({defaults.stream_idmp_seconds, defaults.stream_idmp_size});
    const StreamProducers& producers = stream_.producers() ? *stream_.producers() : none;
    append_length(out_, producers.limits().seconds);
    append_length(out_, producers.limits().size);
    append_length(out_, producers.all().size());
    for (const auto& [name, producer] : producers.all()) {
      append_string(out_, name, compression_);
      append_length(out_, producer.records.size());
      for (const StreamProducers::Record& record : producer.records) {
        append_string(out_, record.name, compression_);
        append_id(out_, record.id);
        progress_.spend(record.name.size());
      }
    }
    append_length(out_, producers.added);
    append_length(out_, producers.duplicates);
  }

  bool write_pending(const StreamGroup& group) {
    return append_row(group.pending(), progress_, [&](const StreamPending& pending) {
      append_raw_id(out_, pending.id);
      append_time(out_, pending.delivered);
      append_length(out_, pending.deliveries);
      progress_.spend(sizeof pending);
    });
  }

  bool write_consumer(const StreamConsumer& consumer) {
    if (progress_.row == Row::consumer) {
      append_string(out_, consumer.name, compression_);
      append_time(out_, consumer.seen);
      if (type_ != kStreamTypeWritten) append_time(out_, consumer.active);
      append_length(out_, consumer.pending.size());
      progress_.spend(consumer.name.size());
      enter(Row::consumer_pending);
    }
    return append_row(consumer.pending, progress_, [&](StreamId id) {
      append_raw_id(out_, id);
      progress_.spend(sizeof id);
    });
  }

  std::string& out_;
  const StreamValue& stream_;
  RdbType type_;
  Compression compression_;
  ValueProgress& progress_;
};

// The place for a copy of the row, whose runs are all full but the last.
template <class T>
void renumber(const OrderedById<T>& items, std::uint64_t& place) {
  const typename OrderedById<T>::Cursor at{items.begin().run + place / kRun<T>, place % kRun<T>};
  place = 0;
  for (auto i = items.begin(); i != at; i = items.next(i)) ++place;
  if (place == items.size()) place = (place + kRun<T> - 1) / kRun<T> * kRun<T>;
}

// --- Reading.

Result<StreamId> read_id(RdbReader& reader) {
  TRY(const std::uint64_t ms, reader.length());
  TRY(const std::uint64_t seq, reader.length());
  return StreamId{ms, seq};
}

Result<StreamId> read_raw_id(RdbReader& reader) {
  TRY(const Bytes raw, reader.raw(kRawStreamIdBytes));
  return values::read_raw_stream_id(raw.data());
}

Result<StreamValue::Blocks> read_blocks(RdbReader& reader) {
  TRY(std::uint64_t left, reader.length());
  StreamValue::Blocks blocks;
  std::string scratch;
  StreamId before;
  for (; left > 0; --left) {
    TRY(const Bytes raw, reader.string(scratch));
    if (raw.size() != kRawStreamIdBytes) return reader.corrupt("stream: a block has no valid ID");
    const StreamId id = values::read_raw_stream_id(raw.data());
    if (StreamEntry last; !blocks.empty() && id <= before && blocks.back().live() > 0) {
      blocks.back() = blocks.back().without_tombstones();  // see StreamBlock::decode()
      if (blocks.back().last(last)) before = last.id;
    }
    if (!blocks.empty() && id <= before)
      return reader.corrupt("stream: the blocks are not in ascending order");
    TRY(const Bytes bytes, reader.string(scratch));
    auto block = StreamBlock::decode(id, bytes);
    if (!block) return reader.corrupt(block.error().text());
    StreamEntry last;
    before = block->last(last) ? last.id : id;
    blocks.append(*std::move(block));
  }
  return blocks;
}

// Redis takes the counts of a file as they are, and versions of it have written wrong ones. They
// can be seen from the entries: then `remark` says what was put right.
Result<StreamValue> read_entries(RdbReader& reader, RdbType type, std::string* remark) {
  TRY(StreamValue::Blocks blocks, read_blocks(reader));
  TRY(const std::uint64_t size, reader.length());
  StreamValue::Counters counters;  // an old type does not say how many were added: those there are
  TRY(counters.last_id, read_id(reader));
  if (type != RdbType::stream_listpacks) {
    TRY_DO(read_id(reader));  // the first ID: it is seen from the entries
    TRY(counters.max_deleted_id, read_id(reader));
    TRY(counters.entries_added, reader.length());
  }
  StreamValue stream = StreamValue::load(std::move(blocks), counters);
  if (remark == nullptr) return stream;
  if (stream.size() != size)
    *remark = fmt::format("the stream's stored length was {}, but it has {} entries", size,
                          stream.size());
  else if (stream.counters().last_id != counters.last_id)
    *remark = "the stream's last ID was lower than the ID of an entry";
  else if (type != RdbType::stream_listpacks && stream.entries_added() != counters.entries_added)
    *remark = "the stream's count of added entries was lower than its length";
  return stream;
}

// Pending entries, not assigned to a consumer yet.
Result<OrderedById<StreamPending>> read_pending(RdbReader& reader) {
  TRY(std::uint64_t left, reader.length());
  OrderedById<StreamPending> result;
  for (; left > 0; --left) {
    StreamPending pending;
    TRY(pending.id, read_raw_id(reader));
    TRY(pending.delivered, reader.milliseconds());
    TRY(pending.deliveries, reader.length());
    if (!result.empty() && pending.id <= result.back().id)
      return reader.corrupt("stream: the pending entries are not in ascending order");
    result.append(pending);
  }
  return result;
}

Result<> read_consumer(RdbReader& reader, RdbType type, StreamGroup& group,
                       OrderedById<StreamPending>& pending) {
  std::string scratch;
  TRY(const Bytes name, reader.string(scratch));
  StreamConsumer* consumer = group.create_consumer(name, 0);
  if (consumer == nullptr)
    return reader.corrupt("stream: a group has two consumers with the same name");
  TRY(consumer->seen, reader.milliseconds());
  consumer->active = consumer->seen;
  if (type >= RdbType::stream_listpacks_3) {
    TRY(consumer->active, reader.milliseconds());
  }
  TRY(std::uint64_t left, reader.length());
  for (; left > 0; --left) {
    TRY(const StreamId id, read_raw_id(reader));
    StreamPending* found = pending.find(id);
    if (found == nullptr || found->consumer != nullptr)
      return reader.corrupt(
          "stream: a consumer owns an entry that is not pending or belongs to another consumer");
    found->consumer = consumer;
  }
  return {};
}

Result<> read_released(RdbReader& reader, StreamGroup& group) {
  TRY(std::uint64_t left, reader.length());
  for (; left > 0; --left) {
    TRY(const StreamId id, read_raw_id(reader));
    const StreamPending* const found = group.find_pending(id);
    if (found == nullptr || found->consumer != nullptr)
      return reader.corrupt("stream: a released entry is not pending, or has a consumer");
    group.release(id);
  }
  return {};
}

Result<> read_group(RdbReader& reader, RdbType type, StreamValue& stream) {
  std::string scratch;
  TRY(const Bytes view, reader.string(scratch));
  const std::string name(view);
  TRY(const StreamId last_id, read_id(reader));
  std::int64_t entries_read = stream.entries_up_to(last_id);
  if (type != RdbType::stream_listpacks) {
    TRY(const std::uint64_t raw, reader.length());
    entries_read = static_cast<std::int64_t>(raw);
    if (entries_read < StreamGroup::kReadUnknown)
      return reader.corrupt("stream: a group has a negative count of entries read");
  }
  StreamGroup* group = stream.create_group(name, last_id, entries_read);
  if (group == nullptr) return reader.corrupt("stream: two groups have the same name");
  TRY(OrderedById<StreamPending> pending, read_pending(reader));
  TRY(std::uint64_t consumers, reader.length());
  for (; consumers > 0; --consumers) TRY_DO(read_consumer(reader, type, *group, pending));
  for (auto at = pending.begin(); !pending.is_end(at); at = pending.next(at))
    group->append_pending(pending.at(at));
  if (type == RdbType::stream_with_released) TRY_DO(read_released(reader, *group));
  if (group->released_count() > 0) stream.mark_released();
  const OrderedById<StreamPending>& all = group->pending();
  for (auto at = all.begin(); !all.is_end(at); at = all.next(at))
    if (all.at(at).consumer == nullptr)
      return reader.corrupt("stream: a pending entry has no consumer");
  return {};
}

// Redis writes this part for every stream. It is kept only if it says something, so that other
// streams can be written in an older type again.
Result<> read_producers(RdbReader& reader, StreamValue& stream, const config::Encodings& settings) {
  using Limits = StreamProducers::Limits;
  Limits limits;
  TRY(limits.seconds, reader.length());
  TRY(limits.size, reader.length());
  if (limits.seconds < 1 || limits.seconds > Limits::kSecondsMax || limits.size < 1 ||
      limits.size > Limits::kSizeMax)
    return reader.corrupt("stream: the limits for idempotent producers are out of range");
  StreamProducers producers(limits);
  std::string producer_room, name_room;
  TRY(std::uint64_t left, reader.length());
  for (; left > 0; --left) {
    TRY(const Bytes producer, reader.string(producer_room));
    TRY(std::uint64_t records, reader.length());
    for (; records > 0; --records) {
      TRY(const Bytes name, reader.string(name_room));
      TRY(const StreamId id, read_id(reader));
      if (producer.empty() || name.empty())
        return reader.corrupt("stream: a producer's record has an empty name");
      producers.remember(producer, name, id);
    }
  }
  TRY(producers.added, reader.length());
  TRY(producers.duplicates, reader.length());
  const config::Encodings defaults;
  const bool has_own_limits =
      limits != Limits{settings.stream_idmp_seconds, settings.stream_idmp_size} &&
      limits != Limits{defaults.stream_idmp_seconds, defaults.stream_idmp_size};
  if (has_own_limits || !producers.all().empty()) stream.set_producers(std::move(producers));
  return {};
}

}  // namespace

RdbType stream_rdb_type(const StreamValue& stream, config::RdbFormat format) {
  if (format != config::RdbFormat::automatic) return kStreamTypeWritten;
  if (stream.has_released()) return RdbType::stream_with_released;
  return stream.producers() != nullptr ? RdbType::stream_with_producers : kStreamTypeWritten;
}

void go_on_with(const StreamValue& copy, const StreamValue& stream, ValueProgress& progress) {
  using Row = ValueProgress::Row;
  if (progress.row == Row::begin) return;
  if (progress.row == Row::blocks) return renumber(stream.blocks(), progress.next);
  CHECK(progress.group != stream.groups().end());
  const auto& [name, group] = *progress.group;
  progress.group = copy.groups().find(name);
  if (progress.row == Row::pending) return renumber(group.pending(), progress.next);
  if (progress.row == Row::group) return;
  CHECK(progress.consumer != group.consumers().end());
  const StreamConsumer& consumer = *progress.consumer->second;
  progress.consumer = progress.group->second.consumers().find(consumer.name);
  if (progress.row == Row::consumer_pending) renumber(consumer.pending, progress.next);
}

bool append_stream(std::string& out, const StreamValue& stream, ValueForm form,
                   ValueProgress& progress) {
  return Writer(out, stream, form, progress).write();
}

Result<StreamValue> load_stream(RdbReader& reader, RdbType type, std::string* remark,
                                const config::Encodings& settings) {
  TRY(StreamValue stream, read_entries(reader, type, remark));
  TRY(std::uint64_t groups, reader.length());
  for (; groups > 0; --groups) TRY_DO(read_group(reader, type, stream));
  if (type >= RdbType::stream_with_producers) TRY_DO(read_producers(reader, stream, settings));
  return stream;
}

}  // namespace banyan::persist
