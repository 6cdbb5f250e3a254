#include "programs/relay/kafka_producer.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/number.h"

namespace banyan::relay {
namespace {

constexpr int kTimeoutMs = KafkaProducer::kTimeoutSeconds * 1000;
// Room for the headers of a request, which include the names of the client and of the topic.
constexpr std::size_t kRequestHeaderBytesMax = 1024;

using LibraryText = std::array<char, 512>;

}  // namespace

KafkaProducer::~KafkaProducer() {
  if (handle_ == nullptr) return;
  if (unanswered_ > 0) library_.purge(handle_, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  if (topic_ != nullptr) library_.topic_destroy(topic_);
  library_.destroy(handle_);
}

// ---- Settings.

Result<> KafkaProducer::start(const KafkaSettings& settings) {
  CHECK(handle_ == nullptr);
  rd_kafka_conf_t* const configuration = library_.conf_new();
  const Result<> configured = configure(configuration, settings);
  LibraryText error{};
  if (configured)
    handle_ = library_.make(RD_KAFKA_PRODUCER, configuration, error.data(), error.size());
  if (handle_ == nullptr) {
    library_.conf_destroy(configuration);  // On success, the producer owns it.
    return configured ? fail(error.data()) : configured;
  }
  topic_ = library_.topic_new(handle_, settings.topic.c_str(), nullptr);
  if (topic_ != nullptr) return {};
  return fail(fmt::format("topic {}: {}", settings.topic, library_.err2str(library_.last_error())));
}

Result<> KafkaProducer::configure(rd_kafka_conf_t* configuration, const KafkaSettings& settings) {
  std::vector<std::string> all = {"bootstrap.servers=" + settings.brokers,
                                  "enable.idempotence=true"};
  all.insert(all.end(), settings.properties.begin(), settings.properties.end());
  // These come last because the order of the messages depends on them. A timeout or the end of
  // linger.ms could divide a batch.
  all.insert(all.end(),
             {"message.timeout.ms=0", "linger.ms=900000", "delivery.report.only.error=false"});
  for (const std::string& property : all) {
    const std::size_t end = property.find('=');
    if (end == std::string::npos) return fail("--kafka " + property + ": expected NAME=VALUE");
    LibraryText error{};
    if (library_.conf_set(configuration, property.substr(0, end).c_str(), &property[end + 1],
                          error.data(), error.size()) != RD_KAFKA_CONF_OK)
      return fail(error.data());
  }
  library_.conf_set_opaque(configuration, this);
  library_.conf_set_error_cb(configuration,
                             [](rd_kafka_t*, int code, const char* reason, void* self) {
                               static_cast<KafkaProducer*>(self)->on_error(code, reason);
                             });
  library_.conf_set_dr_msg_cb(configuration,
                              [](rd_kafka_t*, const rd_kafka_message_t* message, void* self) {
                                auto& batch = *static_cast<KafkaBatch*>(message->_private);
                                --batch.unanswered;
                                --static_cast<KafkaProducer*>(self)->unanswered_;
                                if (batch.error == RD_KAFKA_RESP_ERR_NO_ERROR)
                                  batch.error = message->err;
                              });
  return read_properties(configuration);
}

Result<> KafkaProducer::read_properties(const rd_kafka_conf_t* configuration) {
  const auto text_of = [&](const char* name) {
    LibraryText value{};
    std::size_t size = value.size();
    library_.conf_get(configuration, name, value.data(), &size);
    return std::string(value.data());
  };
  const auto number_of = [&](const char* name) {
    return static_cast<std::size_t>(parse_unsigned(text_of(name)).value_or(0));
  };
  batch_messages_max_ = number_of("batch.num.messages");
  const std::size_t bytes = std::min(number_of("batch.size"), number_of("message.max.bytes"));
  batch_bytes_max_ = bytes - std::min(bytes, kRequestHeaderBytesMax);

  // The variants that end in _random differ only for messages without a key.
  const std::string name = text_of("partitioner");
  if (name.starts_with("consistent")) partitioner_ = library_.msg_partitioner_consistent;
  if (name.starts_with("murmur2")) partitioner_ = library_.msg_partitioner_murmur2;
  if (name.starts_with("fnv1a")) partitioner_ = library_.msg_partitioner_fnv1a;
  if (partitioner_ != nullptr) return {};
  return fail(fmt::format(
      "--kafka partitioner={}: the changes of a key must stay in one partition; use consistent, "
      "murmur2 or fnv1a",
      name));
}

// ---- Partitions.

Result<std::size_t> KafkaProducer::count_partitions() {
  const struct rd_kafka_metadata* answer = nullptr;
  rd_kafka_resp_err_t error = library_.metadata(handle_, 0, topic_, &answer, kTimeoutMs);
  library_.poll(handle_, 0);  // This calls on_error().
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR)
    return fail(Errc::io,
                with_reason(fmt::format("no broker answers ({})", library_.err2str(error))));
  reason_.clear();
  const int count = answer->topic_cnt == 1 ? answer->topics[0].partition_cnt : 0;
  if (answer->topic_cnt == 1) error = answer->topics[0].err;
  library_.metadata_destroy(answer);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return fail(Errc::io, library_.err2str(error));
  if (count <= 0) return fail(Errc::io, "the brokers report no partitions for the topic");
  return static_cast<std::size_t>(count);
}

std::size_t KafkaProducer::partition_of(Bytes key, std::size_t partitions) const {
  return static_cast<std::size_t>(partitioner_(
      topic_, key.data(), key.size(), static_cast<std::int32_t>(partitions), nullptr, nullptr));
}

// ---- Messages.

rd_kafka_resp_err_t KafkaProducer::add(std::size_t partition, const KafkaMessage& message,
                                       KafkaBatch& batch) {
  const Bytes key = message.key.value_or(Bytes());
  if (library_.produce(topic_, static_cast<std::int32_t>(partition), RD_KAFKA_MSG_F_COPY,
                       const_cast<char*>(message.text.data()), message.text.size(), key.data(),
                       key.size(), &batch) != 0)
    return library_.last_error();
  ++batch.messages;
  batch.wire_bytes += message.wire_bytes();
  ++batch.unanswered;
  ++unanswered_;
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

Result<> KafkaProducer::deliver() {
  if (unanswered_ == 0) return {};
  library_.flush(handle_, kTimeoutMs);
  if (unanswered_ > 0)
    return fail(Errc::io,
                with_reason(fmt::format("the brokers have not acknowledged {} of the messages yet",
                                        unanswered_)));
  reason_.clear();
  return {};
}

// ---- Errors.

std::optional<std::string> KafkaProducer::fatal_error() const {
  LibraryText reason{};
  if (library_.fatal_error(handle_, reason.data(), reason.size()) == RD_KAFKA_RESP_ERR_NO_ERROR)
    return std::nullopt;
  return reason.data();
}

void KafkaProducer::on_error(int code, const char* reason) {
  // "3/3 brokers are down" follows the errors that give the cause, and must not replace them.
  if (code != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN || reason_.empty()) reason_ = reason;
}

std::string KafkaProducer::with_reason(const std::string& text) const {
  return reason_.empty() ? text : text + ": " + reason_;
}

}  // namespace banyan::relay
