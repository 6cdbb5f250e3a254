#include "node/active/site_context.h"

#include "node/clients/connection.h"

namespace banyan::node {

std::string SiteContext::refuse_documents(const std::string& site) {
  std::string reason = data.site().name() +
                       " has JSON documents, vector sets or writes to them, which the version of " +
                       site + " cannot hold. Upgrade " + site +
                       ", and it will receive the writes that it has missed";
  if (lacking_documents.insert(site).second) node.logger().warning("The site {}.", reason);
  return reason;
}

void SiteContext::answer(const DeferredReply& client, std::string message,
                         std::shared_ptr<store::Charge> unsent,
                         std::optional<std::vector<std::string>> more) {
  store::Charge on_the_way(data.messages());
  data.run_and_measure([&] {
    message = for_sending(std::move(message));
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
