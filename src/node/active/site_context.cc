#include "node/active/site_context.h"

#include "node/clients/connection.h"

namespace banyan::node {

std::string SiteContext::refuse(std::string reason) {
  if (refusals.insert(reason).second) node.logger().warning("The site {}.", reason);
  return reason;
}

std::string SiteContext::too_old_text(const std::string& site, std::uint64_t protocol) {
  static_assert(active::kOldestProtocol == 6, "this text names the releases");
  return fmt::format(
      "{1} runs {2}, with which {0} cannot link. Upgrade in steps: first bring all sites to 0.5.0",
      data.site().name(), site, protocol == 5 ? "version 0.4.0" : "a version before 0.4.0");
}

void SiteContext::answer(const DeferredReply& client, std::string message,
                         std::shared_ptr<store::Charge> unsent,
                         std::optional<std::vector<std::string>> more) {
  store::Charge on_the_way(data.messages());
  const bool compresses = node.settings().replication.active_compression;
  data.run_and_measure([&] {
    if (compresses) message = active::compressed(std::move(message));
    on_the_way.set(message.capacity());
  });
  client.worker->loop().post([&env = node.env(), client, held = std::move(on_the_way),
                              bytes = std::move(message), unsent = std::move(unsent),
                              more = std::move(more)]() mutable {
    held.measure(env.thread_memory(), [&] {
      answer_here(client, [&](resp::ReplyWriter& reply) {
        if (more) reply.array(1 + more->size());
        reply.bulk(bytes);
        for (std::size_t i = 0; more && i < more->size(); ++i) reply.bulk((*more)[i]);
      });
      std::string().swap(bytes);
    });
    const Worker::Inside inside(*client.worker);
    Connection* const connection = client.worker->find(client.id);
    unsent->set(connection != nullptr ? connection->output().memory_bytes() : 0);
  });
}

}  // namespace banyan::node
