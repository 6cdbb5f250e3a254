#include "programs/relay/kafka_library.h"

#include <dlfcn.h>
#include <fmt/core.h>

#include <type_traits>

namespace banyan::relay {

Result<KafkaLibrary> KafkaLibrary::load() {
  void* const handle = ::dlopen("librdkafka.so.1", RTLD_NOW | RTLD_LOCAL);
  if (handle == nullptr)
    return fail(fmt::format("Kafka needs the package librdkafka1: {}", ::dlerror()));
  bool has_all = true;
  const auto find = [&](const std::string& name, auto& function) {
    void* const found = ::dlsym(handle, ("rd_kafka_" + name).c_str());
    function = reinterpret_cast<std::remove_reference_t<decltype(function)>>(found);
    has_all = has_all && found != nullptr;
  };
  KafkaLibrary library;
  find("version", library.version);
  find("conf_new", library.conf_new);
  find("conf_destroy", library.conf_destroy);
  find("conf_set", library.conf_set);
  find("conf_get", library.conf_get);
  find("conf_set_opaque", library.conf_set_opaque);
  find("conf_set_dr_msg_cb", library.conf_set_dr_msg_cb);
  find("conf_set_error_cb", library.conf_set_error_cb);
  find("new", library.make);
  find("destroy", library.destroy);
  find("topic_new", library.topic_new);
  find("topic_destroy", library.topic_destroy);
  find("metadata", library.metadata);
  find("metadata_destroy", library.metadata_destroy);
  find("produce", library.produce);
  find("poll", library.poll);
  find("flush", library.flush);
  find("purge", library.purge);
  find("last_error", library.last_error);
  find("fatal_error", library.fatal_error);
  find("err2str", library.err2str);
  find("msg_partitioner_consistent", library.msg_partitioner_consistent);
  find("msg_partitioner_murmur2", library.msg_partitioner_murmur2);
  find("msg_partitioner_fnv1a", library.msg_partitioner_fnv1a);
  // Older versions are refused because their flush() waits for linger.ms, which KafkaProducer sets
  // to 15 minutes.
  constexpr int kOldestVersion = 0x01080000;
  if (!has_all || library.version() < kOldestVersion)
    return fail("Kafka needs librdkafka 1.8 or later");
  return library;
}

}  // namespace banyan::relay
