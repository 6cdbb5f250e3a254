#include "sim/worlds/sentinel/sentinel_wires.h"

#include "sim/kernel/faults.h"

namespace banyan::sim {
namespace {
constexpr Duration kResend = 200ms;  // also: how soon a host notices that it has been thawed
}

Duration Wires::delay() { return 50us + draw_exponential(rng_, delay_mean_); }

void Wires::connect(HostId from, HostId to, Caller caller) {
  later(from, 2 * delay(), [this, from, to, caller = std::move(caller)] {
    if (!is_whole(from, to)) return;
    if (!host(to).is_up || walls_.contains({from, to})) return caller.on_closed();
    const WireId id = ++last_;
    wires_.emplace(id, Wire{.host = {from, to}, .caller = caller});
    push(id, 0, [this, id] { wires_.at(id).caller.on_connected(id); });
  });
}

void Wires::later(HostId id, Duration delay, Task task) {
  scheduler_.after(delay, {.kind = EventKind::work, .node = NodeId(id)},
                   [this, id, life = host(id).life, task = std::move(task)]() mutable {
                     if (host(id).life != life) return;
                     const Duration frozen = host(id).frozen_until - scheduler_.now();
                     if (frozen > 0us) return later(id, std::min(frozen, kResend), std::move(task));
                     task();
                   });
}

void Wires::ask(WireId id, Words words) {
  if (!wires_.contains(id)) return;
  push(id, 1, [this, id, words = std::move(words)] {
    host(wires_.at(id).host[1]).service->on_words(id, words);
  });
}

void Wires::answer(WireId id, resp::Value value) {
  if (!wires_.contains(id)) return;
  push(id, 0, [this, id, value = std::move(value)]() mutable {
    const auto on_value = wires_.at(id).caller.on_value;  // it may close the wire
    on_value(std::move(value));
  });
}

void Wires::carry(WireId id, HostId from, std::function<void(Service&)> task) {
  const auto found = wires_.find(id);
  if (found == wires_.end()) return;
  const int to = found->second.host[0] == from ? 1 : 0;
  push(id, to,
       [this, to, id, task = std::move(task)] { task(*host(wires_.at(id).host[to]).service); });
}

void Wires::push(WireId id, int to, Task task) {
  Wire& wire = wires_.at(id);
  wire.tasks[to].push_back(std::move(task));
  if (std::exchange(wire.is_pumping[to], true)) return;
  scheduler_.after(delay(), {.kind = EventKind::segment, .id = id}, [=, this] { pump(id, to); });
}

void Wires::pump(WireId id, int to) {
  const auto found = wires_.find(id);
  if (found == wires_.end()) return;
  const HostId target = found->second.host[to], source = found->second.host[1 - to];
  const bool is_stuck = !is_open(source, target) || host(target).frozen_until > scheduler_.now();
  std::deque<Task> tasks;
  if (!is_stuck) tasks.swap(found->second.tasks[to]);
  for (Task& task : tasks) {
    const auto still = wires_.find(id);
    if (still == wires_.end()) return;
    if (still->second.is_open[to]) task();
  }
  const auto after = wires_.find(id);
  if (after == wires_.end()) return;
  after->second.is_pumping[to] = !after->second.tasks[to].empty();
  if (after->second.is_pumping[to])
    scheduler_.after(is_stuck ? kResend : delay(), {.kind = EventKind::segment, .id = id},
                     [=, this] { pump(id, to); });
}

bool Wires::is_unacknowledged(WireId id) const {
  const auto found = wires_.find(id);
  if (found == wires_.end()) return false;
  const Wire& wire = found->second;
  return !is_whole(wire.host[0], wire.host[1]) && !(wire.tasks[0].empty() && wire.tasks[1].empty());
}

void Wires::on_closed(WireId id, int end) {
  const auto caller = wires_.at(id).caller;
  Service* service = host(wires_.at(id).host[1]).service;
  wires_.erase(id);
  if (end == 0) return caller.on_closed();
  service->on_wire_closed(id);
}

// This end hears nothing more; the other hears of it behind what was sent before.
void Wires::close(WireId id, HostId by) {
  const auto found = wires_.find(id);
  if (found == wires_.end()) return;
  const int end = found->second.host[0] == by ? 0 : 1;
  if (!std::exchange(found->second.is_open[end], false)) return;
  if (!found->second.is_open[1 - end]) return void(wires_.erase(id));
  push(id, 1 - end, [=, this] { on_closed(id, 1 - end); });
}

void Wires::stop(HostId id) {
  if (!host(id).is_up) return;
  host(id).is_up = false;
  ++host(id).life;
  host(id).frozen_until = {};
  std::vector<WireId> ids;
  for (const auto& [number, wire] : wires_)
    if (wire.host[0] == id || wire.host[1] == id) ids.push_back(number);
  for (const WireId wire : ids) close(wire, id);
}

void Wires::wall(HostId one, HostId other) {
  walls_.insert({one, other});
  walls_.insert({other, one});
  std::erase_if(wires_, [&](const auto& entry) {
    const auto& [id, wire] = entry;
    if (!walls_.contains({wire.host[0], wire.host[1]})) return false;
    Service* service = host(wire.host[1]).service;
    later(wire.host[0], delay(), wire.caller.on_closed);
    later(wire.host[1], delay(), [service, id = id] { service->on_wire_closed(id); });
    return true;
  });
}

void Wires::start(HostId id) {
  host(id).is_up = true;
  ++host(id).life;
}

}  // namespace banyan::sim
