#include "programs/dashboard/slots/key_sweep.h"

#include <fmt/format.h>

#include "operations/slot_ranges.h"

namespace banyan::dashboard::slots {
namespace {

constexpr const char* kKeysAtOnce = "500";
constexpr const char* kDelete = R"(
if redis.call('HGET', KEYS[1], 'map') ~= ARGV[1] then
  return redis.error_reply('ERR the slot map has changed')
end
for i = 2, #KEYS do
  local done = redis.pcall('UNLINK', KEYS[i])
  if type(done) == 'table' then redis.call('DEL', KEYS[i]) end  -- before Redis 4
end
return #KEYS - 1)";

class Walk final : public std::enable_shared_from_this<Walk> {
 public:
  Walk(Loop& loop, Caller& caller, Sweep sweep, OnSwept on_swept)
      : loop_(loop), caller_(caller), sweep_(std::move(sweep)), on_swept_(std::move(on_swept)) {}

  void begin() {
    if (!sweep_.ends_copies) return look("0");
    ask({"EVAL", kDelete, "2", std::string(topology::SlotMap::kKey), std::string(kCopyKey),
         sweep_.map},
        [this](const resp::Value&) { look("0"); });
  }

 private:
  void look(const std::string& cursor) {
    ask({"SCAN", cursor, "COUNT", kKeysAtOnce}, [this](const resp::Value& reply) {
      if (reply.items.size() != 2) return on_swept_(fail("cannot parse the reply to SCAN"));
      remove(reply.items[1].items, reply.items[0].text);
    });
  }

  void ask(client::Words words, std::function<void(const resp::Value&)> next) {
    caller_.call(
        sweep_.server, {std::move(words)},
        [self = shared_from_this(),
         next = std::move(next)](const Result<std::vector<resp::Value>>& replies) {
          if (*self->sweep_.ended) return;
          if (!replies) return self->on_swept_(std::unexpected(replies.error()));
          if (replies->front().is_error())
            return self->on_swept_(fail(self->sweep_.server + ": " + replies->front().text));
          next(replies->front());
        });
  }

  void remove(const std::vector<resp::Value>& keys, const std::string& cursor) {
    client::Words order = {"EVAL", kDelete, "", std::string(topology::SlotMap::kKey)};
    for (const resp::Value& key : keys) {
      const std::uint32_t slot =
          topology::slot_of(key.text, static_cast<std::uint32_t>(sweep_.deleted.size()));
      if (is_own_key(key.text)) continue;
      if (sweep_.deleted[slot]) {
        order.push_back(key.text);
      } else if (!sweep_.forbidden.empty() && sweep_.forbidden[slot]) {
        return on_swept_(
            fail(fmt::format("{} has keys in slot {} that were not copied by a slot move, such as "
                             "'{}'; delete or move them first",
                             sweep_.server, slot, key.text)));
      }
    }
    if (order.size() == 4) return go_on(cursor);
    order[2] = std::to_string(order.size() - 3);
    order.push_back(sweep_.map);
    ask(std::move(order), [this, cursor](const resp::Value&) { go_on(cursor); });
  }

  void go_on(const std::string& cursor) {
    if (cursor == "0") return on_swept_({});
    if (sweep_.pause == 0us) return look(cursor);
    loop_.call_after(sweep_.pause, [self = shared_from_this(), cursor] {
      if (!*self->sweep_.ended) self->look(cursor);
    });
  }

  Loop& loop_;
  Caller& caller_;
  const Sweep sweep_;
  OnSwept on_swept_;
};

}  // namespace

void run_sweep(Loop& loop, Caller& caller, Sweep sweep, OnSwept on_swept) {
  std::make_shared<Walk>(loop, caller, std::move(sweep), std::move(on_swept))->begin();
}

}  // namespace banyan::dashboard::slots
