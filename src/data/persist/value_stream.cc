#include "data/persist/value_stream.h"

#include <algorithm>
#include <vector>

namespace banyan::persist {
namespace {

using values::kRawStreamIdBytes;
using values::OrderedById;
using values::StreamBlock;
using values::StreamConsumer;
using values::StreamGroup;
using values::StreamId;
using values::StreamPending;
using values::StreamProducers;
using values::StreamValue;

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

}  // namespace banyan::persist
