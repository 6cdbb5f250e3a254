#include "programs/relay/kafka_writer.h"

#include <dlfcn.h>
#include <fmt/core.h>
#include <librdkafka/rdkafka.h>

#include <array>
#include <cerrno>

#include "base/check.h"

namespace banyan::relay {
namespace {

constexpr int kPollMs = 100, kLastFlushMs = 5000;

}  // namespace

// The functions of librdkafka that the writer uses. Their types come from the library's header, and
// their addresses from dlsym(), because the relay is not linked with the library.
class KafkaWriter::Library {
 public:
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

  decltype(&rd_kafka_conf_new) new_configuration = nullptr;
  decltype(&rd_kafka_conf_set) set = nullptr;
  decltype(&rd_kafka_conf_set_dr_msg_cb) set_on_delivery = nullptr;
  decltype(&rd_kafka_new) make = nullptr;
  decltype(&rd_kafka_destroy) destroy = nullptr;
  decltype(&rd_kafka_topic_new) new_topic = nullptr;
  decltype(&rd_kafka_topic_destroy) destroy_topic = nullptr;
  decltype(&rd_kafka_produce) produce = nullptr;
  decltype(&rd_kafka_poll) poll = nullptr;
  decltype(&rd_kafka_flush) flush = nullptr;
  decltype(&rd_kafka_err2str) describe = nullptr;
};

// Of the lines of one write().
struct KafkaWriter::Delivery {
  std::size_t missing = 0;
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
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
  rd_kafka_conf_t* const configuration = library_->new_configuration();
  TRY_DO(set_properties(configuration));
  library_->set_on_delivery(configuration,
                            [](rd_kafka_t*, const rd_kafka_message_t* message, void*) {
                              auto& delivery = *static_cast<Delivery*>(message->_private);
                              --delivery.missing;
                              if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR)
                                delivery.error = message->err;
                            });
  std::array<char, 512> error{};
  producer_ = library_->make(RD_KAFKA_PRODUCER, configuration, error.data(), error.size());
  if (producer_ == nullptr) return fail(error.data());
  topic_ = library_->new_topic(producer_, settings_.topic.c_str(), nullptr);
  return topic_ == nullptr ? fail("Kafka takes no topic " + settings_.topic) : Result<>();
}

Result<> KafkaWriter::set_properties(rd_kafka_conf_t* configuration) {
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
                      error.data(), error.size()) != RD_KAFKA_CONF_OK)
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
    DCHECK(end.line > begin.line && lines.text[end.line - 1] == '\n');
    const Bytes line = Bytes(lines.text).substr(begin.line, end.line - begin.line - 1);
    const Bytes key = Bytes(lines.keys).substr(begin.key, end.key - begin.key);
    outcome = produce(line, key, delivery);
    if (!outcome || delivery.error != RD_KAFKA_RESP_ERR_NO_ERROR) break;
    begin = end;
  }
  while (delivery.missing > 0) library_->poll(producer_, kPollMs);
  if (!outcome || delivery.error == RD_KAFKA_RESP_ERR_NO_ERROR) return outcome;
  return fail(Errc::io, library_->describe(delivery.error));
}

Result<> KafkaWriter::produce(Bytes line, Bytes key, Delivery& delivery) {
  while (true) {
    ++delivery.missing;
    const int refused = library_->produce(
        topic_, RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY, const_cast<char*>(line.data()),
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
