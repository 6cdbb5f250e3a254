// Description: what a user wants of a deployment. docs/deployment.md lists the keys.
//
// Vocabulary   A *platform* runs the processes: plain machines, or Kubernetes. Most keys are the
//              same on both. A group counts as one shard.
// Threads      None; values.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "balancer/settings.h"
#include "base/bytes.h"
#include "base/time.h"

namespace banyan::deploy {

enum class Platform : std::uint8_t { machines, kubernetes };

// The user with which the programs of a deployment log in to each other.
inline constexpr Bytes kInternalUser = "banyan";
inline constexpr int kSentinels = 3, kShardsMax = 100;
// A proxy with TLS also has a plain port, which is this much higher.
inline constexpr int kPlainProxyPortAbove = 10'000;

struct Machine {
  std::string host, zone = {};
};

struct User {
  std::string name;
  std::vector<std::string> rules;
};

struct Setting {
  std::string name, value;     // as CONFIG GET gives them
  bool is_start_only = false;  // CONFIG SET cannot change it
};

using SettingValues = std::map<std::string, std::string, std::less<>>;  // by name

struct Tls {
  std::string certificate_file = {}, key_file = {}, ca_file = {};
  std::string secret = {};
};

// Where backups are kept.
struct Store {
  std::string place = {};  // a folder, or s3://bucket/prefix
  std::string endpoint = {}, region = {};
  std::string credentials_file = {}, key_file = {};
  std::string secret = {}, key_secret = {}, claim = {};
};

struct Backup {
  Store store = {};
  std::string schedule = "0 3 * * *", keep = "14d";
  bool is_new_source = false;  // it may continue backups that were taken from other data
};

struct Restore {
  Store store = {};
  std::string until = {};
};

struct Follow {
  std::string url = {}, secret = {};
};

// Each text stands for one request, which is carried out once. An empty one requests nothing.
struct Requests {
  std::string restart = {}, backup = {};
  std::string switchover = {};  // the name of the server that is to become a primary
};

struct Description {
  std::string name = {}, group_name = {};
  bool is_cluster = false, has_quorum = false;
  int shards = 1, copies = 3, proxies = 0;
  // The shards below this number have received their share of the slots, and get more only from
  // shards that leave. The platform remembers it; see filled_shards() in slot_moves.h.
  int filled_shards = kShardsMax;
  balancer::Settings balance = {};  // with a range of shards, the platform chooses `shards`
  std::string proxy_pin = {};
  bool is_proxy_non_atomic = false;
  bool has_sentinels = true;           // false for a cluster and for a single server
  std::int64_t memory = 0;             // bytes of data in each server; 0: derived from its machine
  std::int64_t disk = 0;               // data-disk-size
  std::vector<Setting> settings = {};  // with our defaults, sorted by name
  std::vector<User> users = {};        // the first is `default`
  std::optional<Tls> tls = {};
  std::optional<Backup> backup = {};
  int port = 7000, sentinel_port = 26379, proxy_port = 6390, metrics_port = 0;
  bool allows_eviction = false;  // the user consents to the losses of losses.h

  // On plain machines.
  std::vector<Machine> machines = {};
  // For each shard that has been set up, the places of its machines in that list.
  std::vector<std::vector<std::size_t>> placement = {};

  // On Kubernetes.
  std::string image = {}, password_secret = {};
  std::string storage_size = {}, storage_class = {};  // empty: the defaults
  bool is_ephemeral = false;                          // the files of a pod end with it
  Duration password_grace = 3600s;
  std::optional<Restore> restore = {};
  std::optional<Follow> follow = {};
  Requests requests = {};
  bool is_paused = false, is_hibernating = false, has_pod_monitor = false;
  std::int64_t container_bytes = 0;  // the memory limit of a server's pod, if it has one
};

}  // namespace banyan::deploy
