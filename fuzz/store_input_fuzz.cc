// Properties of what the dashboard reads about its stores. An answer that is not a reply of etcd
// yields a cause of one line. A reply of ZooKeeper holds no more than its frame, and bytes after it
// do not change it. A URL that is accepted has a server, and a password exactly if it has a user.
// A row of the history that is accepted can be added and shown, and is accepted again once it has
// been written. The name of a receiver of alerts has no part of its path or its login.
#include <cstdint>

#include "base/check.h"
#include "programs/dashboard/alerts/message.h"
#include "programs/dashboard/store/etcd_reply.h"
#include "programs/dashboard/store/history_file.h"
#include "programs/dashboard/store/store_place.h"
#include "programs/dashboard/store/zookeeper_wire.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace banyan::dashboard;
  const std::string input(reinterpret_cast<const char*>(data), size);
  for (const int status : {200, 400})
    if (const auto reply = read_etcd_reply({.status = status, .body = input}, "secret"); !reply)
      CHECK(!reply.error().cause.empty() && !reply.error().cause.contains('\n'));

  if (const auto greeting = zookeeper::read_greeting(input))
    CHECK(greeting->password.size() <= size);
  for (const auto type : {zookeeper::Type::get, zookeeper::Type::list, zookeeper::Type::set}) {
    const auto reply = zookeeper::read_reply(input, type);
    if (!reply) continue;
    CHECK(reply->data.size() + 4 * reply->children.size() <= size);
    const auto same = zookeeper::read_reply(input + "more", type);
    CHECK(same && same->data == reply->data && same->children == reply->children &&
          same->owner == reply->owner);
  }

  if (const auto place = parse_store_url(input, {}))
    CHECK(!place->servers.empty() && place->user.empty() == place->password.empty());

  if (const auto row = read_history_row(input)) {
    History history;
    history.add(*row);
    CHECK(!history.write("", History::kRangeMax).empty());
    const auto again = read_history_row(write_history_rows({std::make_shared<History::Row>(*row)}));
    CHECK(again && again->time == row->time && *again->names == *row->names);
  }
  if (const auto receiver = alerts::parse_receiver(alerts::Receiver::Kind::webhook, input))
    CHECK(receiver->name.find_first_of("/?@") == std::string::npos);
  return 0;
}
