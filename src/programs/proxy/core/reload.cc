#include "programs/proxy/core/reload.h"

#include <algorithm>

namespace banyan::proxy {
namespace {

bool is_same_login(const client::Login& a, const client::Login& b) {
  return a.greeting() == b.greeting() && a.is_encrypted == b.is_encrypted &&
         a.connect_timeout == b.connect_timeout;
}

bool has_same_servers(const Pool& a, const Pool& b) {
  const client::Deployment &left = a.servers, &right = b.servers;
  const auto is_same_origin = [](const client::Origin& one, const client::Origin& other) {
    return one.servers == other.servers && one.sentinel_group == other.sentinel_group;
  };
  return left.is_cluster == right.is_cluster && left.slots == right.slots &&
         left.zone == right.zone && left.lag_max == right.lag_max &&
         left.ejection == right.ejection && left.repeats_writes == right.repeats_writes &&
         is_same_login(left.login, right.login) &&
         is_same_login(left.sentinel_login, right.sentinel_login) && a.members == b.members &&
         a.has_outcome_codes == b.has_outcome_codes && a.scheme == b.scheme &&
         std::ranges::equal(left.origins, right.origins, is_same_origin);
}

bool is_equal(const Pool& a, const Pool& b) {
  return a.name == b.name && a.listen == b.listen && a.unix_permissions == b.unix_permissions &&
         a.backlog == b.backlog && a.keeps_alive == b.keeps_alive && a.timeout == b.timeout &&
         a.password == b.password && a.connects_early == b.connects_early && a.reads == b.reads &&
         a.reads_own_writes == b.reads_own_writes && has_same_servers(a, b);
}

template <class T>
std::optional<std::size_t> find_pool(const Settings& settings, T Pool::* field, const T& value) {
  const auto found = std::ranges::find(settings.pools, value, field);
  if (found == settings.pools.end()) return std::nullopt;
  return static_cast<std::size_t>(found - settings.pools.begin());
}

}  // namespace

bool Reload::changes_nothing() const {
  return ended.empty() && !needs_restart && std::ranges::all_of(steps, &Step::is_equal);
}

Reload plan_reload(const Settings& before, const Settings& after) {
  Reload plan{.steps = {}, .ended = {}, .needs_restart = before.workers != after.workers};
  std::vector<bool> is_continued(before.pools.size());
  for (const Pool& pool : after.pools) {
    Reload::Step step{.continues = find_pool(before, &Pool::name, pool.name),
                      .listener = find_pool(before, &Pool::listen, pool.listen)};
    if (!step.continues && step.listener &&
        !find_pool(after, &Pool::name, before.pools[*step.listener].name))
      step.continues = step.listener;
    if (step.continues) {
      const Pool& old = before.pools[*step.continues];
      step.keeps_servers = has_same_servers(old, pool);
      step.is_equal = is_equal(old, pool);
      is_continued[*step.continues] = true;
    }
    plan.steps.push_back(step);
  }
  for (std::size_t i = 0; i < is_continued.size(); ++i)
    if (!is_continued[i]) plan.ended.push_back(i);
  return plan;
}

}  // namespace banyan::proxy
