#include "programs/relay/kafka_writer.h"

#include <dlfcn.h>
#include <fmt/core.h>

#include <array>
#include <cerrno>

namespace banyan::relay {
namespace {

constexpr int kProducer = 0, kConfigurationOk = 0, kCopyPayload = 2, kPollMs = 100,
              kLastFlushMs = 5000;
constexpr std::int32_t kAnyPartition = -1;

}  // namespace

// What is used of its interface, which is the same in all versions 1 and 2.
class KafkaWriter::Library {
 public:
  struct Message {
    int error;
    void* topic;
    std::int32_t partition;
    void* payload;
    std::size_t size;
    void* key;
    std::size_t key_size;
    std::int64_t offset;
    void* own;
  };
  using OnDelivery = void (*)(void* producer, const Message* message, void* own);

  Result<> load() {
    void* const library = ::dlopen("librdkafka.so.1", RTLD_NOW | RTLD_LOCAL);
    if (library == nullptr)
      return fail(fmt::format("Kafka needs the package librdkafka1: {}", ::dlerror()));
    const auto find = [&](const char* name, auto& function) {
      void* const found = ::dlsym(library, name);
      function = reinterpret_cast<std::remove_reference_t<decltype(function)>>(found);
      return found != nullptr;
    };
    const bool has_all =
        find("rd_kafka_conf_new", new_configuration) && find("rd_kafka_conf_set", set) &&
        find("rd_kafka_conf_set_dr_msg_cb", set_on_delivery) && find("rd_kafka_new", make) &&
        find("rd_kafka_destroy", destroy) && find("rd_kafka_topic_new", new_topic) &&
        find("rd_kafka_topic_destroy", destroy_topic) && find("rd_kafka_produce", produce) &&
        find("rd_kafka_poll", poll) && find("rd_kafka_flush", flush) &&
        find("rd_kafka_err2str", describe);
    return has_all ? Result<>() : fail("this librdkafka lacks functions that a relay needs");
  }

  void* (*new_configuration)() = nullptr;
  int (*set)(void*, const char* name, const char* value, char* error, std::size_t room) = nullptr;
  void (*set_on_delivery)(void* configuration, OnDelivery) = nullptr;
  void* (*make)(int type, void* configuration, char* error, std::size_t room) = nullptr;
  void (*destroy)(void* producer) = nullptr;
  void* (*new_topic)(void* producer, const char* name, void* configuration) = nullptr;
  void (*destroy_topic)(void* topic) = nullptr;
  int (*produce)(void* topic, std::int32_t partition, int flags, void* payload, std::size_t size,
                 const void* key, std::size_t key_size, void* own) = nullptr;
  int (*poll)(void* producer, int timeout_ms) = nullptr;
  int (*flush)(void* producer, int timeout_ms) = nullptr;
  const char* (*describe)(int error) = nullptr;
};

// Of the lines of one write().
struct KafkaWriter::Delivery {
  std::size_t missing = 0;
  int error = 0;
};

KafkaWriter::KafkaWriter(KafkaSettings settings) : settings_(std::move(settings)) {}

KafkaWriter::~KafkaWriter() {
  if (topic_ != nullptr) library_->destroy_topic(topic_);
  if (producer_ == nullptr) return;
  library_->flush(producer_, kLastFlushMs);
  library_->destroy(producer_);
}

Result<> KafkaWriter::open() {
  library_ = std::make_unique<Library>();
  TRY_DO(library_->load());
  void* const configuration = library_->new_configuration();
  TRY_DO(set_properties(configuration));
  library_->set_on_delivery(configuration, [](void*, const Library::Message* message, void*) {
    auto& delivery = *static_cast<Delivery*>(message->own);
    --delivery.missing;
    if (message->error != 0) delivery.error = message->error;
  });
  std::array<char, 512> error{};
  producer_ = library_->make(kProducer, configuration, error.data(), error.size());
  if (producer_ == nullptr) return fail(error.data());
  topic_ = library_->new_topic(producer_, settings_.topic.c_str(), nullptr);
  return topic_ == nullptr ? fail("Kafka takes no topic " + settings_.topic) : Result<>();
}

Result<> KafkaWriter::set_properties(void* configuration) {
  // Idempotence keeps the order of messages that have to be sent again.
  std::vector<std::string> all = {"bootstrap.servers=" + settings_.brokers,
                                  "enable.idempotence=true", "message.timeout.ms=30000",
                                  "linger.ms=0"};
  all.insert(all.end(), settings_.properties.begin(), settings_.properties.end());
  for (const std::string& property : all) {
    const std::size_t end = property.find('=');
    if (end == std::string::npos) return fail("--kafka " + property + ": expected NAME=VALUE");
    std::array<char, 512> error{};
    if (library_->set(configuration, property.substr(0, end).c_str(), &property[end + 1],
                      error.data(), error.size()) != kConfigurationOk)
      return fail(error.data());
  }
  return {};
}

// All have been told of before this returns: a delivery must not outlive its write().
Result<> KafkaWriter::write(const changes::Lines& lines) {
  Delivery delivery;
  Result<> outcome;
  changes::Lines::End begin{0, 0};
  for (const changes::Lines::End& end : lines.ends) {
    const Bytes line = Bytes(lines.text).substr(begin.line, end.line - begin.line - 1);
    const Bytes key = Bytes(lines.keys).substr(begin.key, end.key - begin.key);
    outcome = produce(line, key, delivery);
    if (!outcome || delivery.error != 0) break;
    begin = end;
  }
  while (delivery.missing > 0) library_->poll(producer_, kPollMs);
  if (!outcome || delivery.error == 0) return outcome;
  return fail(Errc::io, library_->describe(delivery.error));
}

Result<> KafkaWriter::produce(Bytes line, Bytes key, Delivery& delivery) {
  while (true) {
    ++delivery.missing;
    const int refused =
        library_->produce(topic_, kAnyPartition, kCopyPayload, const_cast<char*>(line.data()),
                          line.size(), key.empty() ? nullptr : key.data(), key.size(), &delivery);
    if (refused == 0) return {};
    --delivery.missing;
    if (errno != ENOBUFS)
      return fail(Errc::io, errno == EMSGSIZE ? "a change is larger than message.max.bytes"
                                              : fmt::format("librdkafka refuses, error {}", errno));
    library_->poll(producer_, kPollMs);  // its queue is full
  }
}

}  // namespace banyan::relay
