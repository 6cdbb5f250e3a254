#include "node/active/site_context.h"

#include "node/clients/connection.h"

namespace banyan::node {

void SiteContext::answer(const DeferredReply& client, std::string message,
                         std::shared_ptr<HeldBytes> unsent) {
  std::string bytes = for_sending(std::move(message));
  auto on_the_way = std::make_unique<HeldBytes>(data);
  on_the_way->set(bytes.capacity() + 2 * bytes.size());  // node::answer() copies the bytes twice.
  node::answer(client, [client, held = std::move(on_the_way), bytes = std::move(bytes),
                        unsent = std::move(unsent)](resp::ReplyWriter& reply) {
    unsent->set(client.worker->find(client.id)->output().memory_bytes() + bytes.size());
    reply.bulk(bytes);
  });
}

}  // namespace banyan::node
