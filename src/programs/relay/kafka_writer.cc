#include "programs/relay/kafka_writer.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "json/writer.h"
#include "programs/relay/kafka_producer.h"

namespace banyan::relay {
namespace {

changes::Lines::End beginning_of(const changes::Lines& lines, std::size_t index) {
  return index == 0 ? changes::Lines::End() : lines.ends[index - 1];
}

std::optional<Bytes> key_at(const changes::Lines& lines, std::size_t index) {
  const changes::Lines::End begin = beginning_of(lines, index), end = lines.ends[index];
  if (end.key == begin.key && !end.has_empty_key) return std::nullopt;
  return Bytes(lines.keys).substr(begin.key, end.key - begin.key);
}

bool is_about_size(rd_kafka_resp_err_t error) {
  return error == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
         error == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE || error == RD_KAFKA_RESP_ERR__QUEUE_FULL;
}

// Returns an error text that says which message is too large, and which limit to raise. `batch` is
// the batch that failed.
std::string explain_size(const KafkaMessage& message, const KafkaBatch& batch) {
  constexpr std::size_t kShownBytesMax = 256;
  const auto quote = [&](json::Writer& out) {
    out.value(json::bytes(message.key->substr(0, kShownBytesMax)));
  };
  const std::string what = fmt::format(
      "{} has {} bytes",
      message.key ? "the message for the key " + json::write(quote) : "a message without a key",
      message.text.size());
  constexpr Bytes kInBrokers = "max.message.bytes of the topic or message.max.bytes of the brokers";
  if (batch.error == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE)
    return fmt::format("{}, which the brokers refuse; raise segment.bytes of the topic", what);
  if (batch.messages > 0)
    return fmt::format("{}, which the brokers refuse; raise {}", what, kInBrokers);
  return fmt::format(
      "{}, which librdkafka refuses; restart the relay with a higher --kafka {}, and raise {} if "
      "necessary",
      what,
      batch.error == RD_KAFKA_RESP_ERR__QUEUE_FULL ? "queue.buffering.max.kbytes"
                                                   : "message.max.bytes",
      kInBrokers);
}

}  // namespace

struct KafkaWriter::Partition {
  std::vector<std::size_t> lines;  // their indexes in Lines::ends
  std::size_t arrived = 0;         // how many of these lines have arrived
  KafkaBatch batch;                // the batch of the lines that follow those

  bool is_done() const { return arrived == lines.size(); }
};

KafkaWriter::KafkaWriter(KafkaSettings settings) : settings_(std::move(settings)) {}

KafkaWriter::~KafkaWriter() = default;

Result<> KafkaWriter::open() {
  TRY(const KafkaLibrary library, KafkaLibrary::load());
  library_ = std::make_unique<KafkaLibrary>(library);
  return make_producer();
}

Result<> KafkaWriter::make_producer() {
  auto producer = std::make_unique<KafkaProducer>(*library_);
  TRY_DO(producer->start(settings_));
  producer_ = std::move(producer);
  has_found_topic_ = false;
  return {};
}

Result<> KafkaWriter::find_partitions() {
  TRY(const std::size_t count, producer_->count_partitions());
  if (partitions_.empty()) partitions_.resize(count);
  if (count < partitions_.size())
    return fail(Errc::io, fmt::format("the topic has {} partitions instead of {}; if it was "
                                      "recreated, remove the position file and restart the relay",
                                      count, partitions_.size()));
  has_found_topic_ = true;
  return {};
}

Result<> KafkaWriter::write(const changes::Lines& lines) {
  CHECK(distributed_ == 0 || distributed_ == lines.ends.size());
  if (lines.ends.empty()) return {};
  if (producer_ == nullptr) TRY_DO(make_producer());
  if (!has_found_topic_) TRY_DO(find_partitions());
  if (distributed_ == 0) distribute(lines);
  TRY_DO(end_round(lines));  // The previous call may have timed out during its round.
  while (!std::ranges::all_of(partitions_, &Partition::is_done)) {
    // The brokers' limit may have been raised, so the batch size keeps growing again.
    if (batch_bytes_max_ < SIZE_MAX / 2) batch_bytes_max_ += batch_bytes_max_ / 8;
    begin_round(lines);
    TRY_DO(end_round(lines));
  }
  distributed_ = 0;
  return {};
}

KafkaMessage KafkaWriter::message_at(const changes::Lines& lines, std::size_t index) const {
  const changes::Lines::End begin = beginning_of(lines, index), end = lines.ends[index];
  DCHECK(end.line > begin.line && lines.text[end.line - 1] == '\n');
  const bool is_tombstone = end.is_deletion && settings_.sends_tombstones;
  return {.text = is_tombstone ? Bytes()
                               : Bytes(lines.text).substr(begin.line, end.line - begin.line - 1),
          .key = settings_.subjects
                     ? Bytes(lines.subjects).substr(begin.subject, end.subject - begin.subject)
                     : key_at(lines, index)};
}

void KafkaWriter::distribute(const changes::Lines& lines) {
  for (Partition& partition : partitions_) {
    partition.lines.clear();
    partition.arrived = 0;
  }
  for (std::size_t index = 0; index < lines.ends.size(); ++index) {
    if (const std::optional<Bytes> key = key_at(lines, index)) {
      partitions_[producer_->partition_of(*key, partitions_.size())].lines.push_back(index);
    } else {
      for (Partition& partition : partitions_) partition.lines.push_back(index);
    }
  }
  distributed_ = lines.ends.size();
}

void KafkaWriter::begin_round(const changes::Lines& lines) {
  const std::size_t bytes_max = std::min(batch_bytes_max_, producer_->batch_bytes_max());
  bool has_added = false;
  for (std::size_t number = 0; number < partitions_.size(); ++number) {
    Partition& partition = partitions_[number];
    KafkaBatch& batch = partition.batch;
    for (std::size_t next = partition.arrived; next < partition.lines.size(); ++next) {
      const KafkaMessage message = message_at(lines, partition.lines[next]);
      if (batch.messages > 0 && (batch.messages >= producer_->batch_messages_max() ||
                                 batch.wire_bytes + message.wire_bytes() > bytes_max))
        break;
      const rd_kafka_resp_err_t refusal = producer_->add(number, message, batch);
      if (refusal == RD_KAFKA_RESP_ERR__QUEUE_FULL && has_added) return;
      if (refusal != RD_KAFKA_RESP_ERR_NO_ERROR) {
        // If the batch already has messages, they are sent first, and the next round gets this
        // error again.
        if (batch.messages == 0) batch.error = refusal;
        break;
      }
      has_added = true;
    }
  }
}

Result<> KafkaWriter::end_round(const changes::Lines& lines) {
  Result<> outcome = producer_->deliver();
  const std::optional<std::string> fatal = producer_->fatal_error();
  if (!outcome && !fatal) return outcome;
  // The library caches some errors of a topic for minutes, so the producer is replaced after a
  // failure.
  const bool has_failed = std::ranges::any_of(partitions_, [](const Partition& each) {
    return !each.batch.has_arrived() && !is_about_size(each.batch.error);
  });
  if (fatal || has_failed) producer_.reset();
  for (Partition& partition : partitions_)
    if (Result<> ended = end_batch(partition, lines); !ended) outcome = std::move(ended);
  if (!fatal) return outcome;
  return fail(Errc::io, "the producer is replaced after a fatal error: " + *fatal);
}

Result<> KafkaWriter::end_batch(Partition& partition, const changes::Lines& lines) {
  const KafkaBatch batch = std::exchange(partition.batch, {});
  if (batch.has_arrived()) {
    partition.arrived += batch.messages;
    return {};
  }
  if (batch.error == RD_KAFKA_RESP_ERR_INVALID_RECORD && !settings_.subjects)
    return fail(Errc::io,
                fmt::format("{}; a topic with cleanup.policy=compact needs a relay that has run "
                            "with --values from its first snapshot on",
                            library_->err2str(batch.error)));
  if (!is_about_size(batch.error)) return fail(Errc::io, library_->err2str(batch.error));
  if (batch.messages <= 1)
    return fail(Errc::io,
                explain_size(message_at(lines, partition.lines[partition.arrived]), batch));
  // A broker's limit applies to a whole batch, so each of its messages may still fit.
  batch_bytes_max_ = std::min(batch_bytes_max_, batch.wire_bytes / 2);
  return {};
}

}  // namespace banyan::relay
