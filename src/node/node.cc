#include "node/node.h"

namespace banyan::node {

// A Sentinel's driver and its commands share one thread.
unsigned Node::worker_count() const {
  if (config_.is_sentinel() || !env_.has_threads()) return 1;
  return config::worker_count(settings(), env_.cpu_count());
}

Node::Node(Env& env, config::Loaded loaded, std::span<const commands::Family> families)
    : env_(env),
      logger_(env),
      config_(std::move(loaded)),
      registry_(families),
      gate_(worker_count()),
      keyspace_({.databases = static_cast<unsigned>(config_.settings().limits.databases),
                 .slots = config_.settings().cluster.enabled,
                 .workers = worker_count(),
                 .secret = {random_seed(env), random_seed(env)},
                 .by_slot = !config_.settings().replication.active.name.empty()}),
      log_(config_.settings().replication.backlog_bytes, worker_count()),
      interest_(keyspace_),
      pubsub_(worker_count()),
      users_(registry_),
      shared_{.registry = registry_,
              .keyspace = keyspace_,
              .gate = gate_,
              .log = log_,
              .policy = policy_,
              .interest = interest_,
              .pubsub = pubsub_,
              .users = users_,
              .node = this},
      run_id_(random_hex(env, 40)),
      started_(env.main_loop().now()) {}

Node::~Node() = default;

void Node::wake_main() {
  env_.main_loop().post([] {});
}

}  // namespace banyan::node
