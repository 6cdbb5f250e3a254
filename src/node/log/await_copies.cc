#include "node/log/await_copies.h"

#include "node/clients/access.h"
#include "node/clients/connection.h"
#include "node/node.h"

namespace banyan::node {

void write_copies(resp::ReplyWriter& reply, const log::Release& reached, bool on_disk) {
  if (on_disk) {
    reply.array(2);
    reply.integer(reached.on_local_disk ? 1 : 0);
  }
  reply.integer(static_cast<std::int64_t>(reached.copies));
}

static void answer_copies(const DeferredReply& client, const log::Release& reached, bool on_disk) {
  answer(client,
         [reached, on_disk](resp::ReplyWriter& reply) { write_copies(reply, reached, on_disk); });
}

void await_copies(commands::Call& call, const DeferredReply& client, Acknowledgements& copies,
                  const log::Need& need, const char* if_demoted) {
  Node& node = node_of(call);
  const bool on_disk = need.copies_on_disk;
  // In a transaction, the command replies at once with the present number.
  if (client.part != 0) {
    node.env().main_loop().post(
        [&copies, client, need, on_disk] { answer_copies(client, copies.reached(need), on_disk); });
    return;
  }
  auto& session = static_cast<ClientSession&>(call.session);
  session.unblock = [&node, &copies, &session, client, need, on_disk](Unblock how) {
    const DeferredReply unblocked = take_over(client, session);
    node.env().main_loop().post([&copies, unblocked, need, on_disk, how] {
      (void)copies.cancel(unblocked.id);
      if (how == Unblock::error)
        return answer_error(unblocked, "UNBLOCKED client unblocked via CLIENT UNBLOCK");
      answer_copies(unblocked, copies.reached(need), on_disk);
    });
  };
  node.env().main_loop().post([&copies, client, need, on_disk, if_demoted] {
    copies.wait(need, client.id, [client, on_disk, if_demoted](const log::Release& release) {
      if (release.why == log::Release::Why::local_disk_gone)
        return answer_error(client, "ERR " + std::string(kNoLocalFile));
      if (release.why != log::Release::Why::role_changed)
        return answer_copies(client, release, on_disk);
      answer_error(client, if_demoted, true);
    });
  });
}

}  // namespace banyan::node
