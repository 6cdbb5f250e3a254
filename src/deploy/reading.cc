#include "deploy/reading.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/number.h"
#include "base/take_until.h"
#include "client/url.h"
#include "deploy/accounts.h"
#include "deploy/quantity.h"
#include "deploy/settings.h"
#include "node/disk/share.h"
#include "options/crontab.h"
#include "options/period.h"

namespace banyan::deploy {
namespace {

constexpr int kCopiesMax = 9, kProxiesMax = 100;
constexpr int kBusAbove = 10'000, kPortMax = 65'535 - kBusAbove - kShardsMax;

// Whether the text consists of letters, digits and the characters in `more`, and begins with a
// letter or a digit unless `more` has a colon, as IPv6 addresses need.
bool is_name(Bytes text, Bytes more) {
  const auto is_plain = [](char c) {
    return (to_lower(c) >= 'a' && to_lower(c) <= 'z') || (c >= '0' && c <= '9');
  };
  return !text.empty() && text.size() < 200 && (is_plain(text[0]) || text[0] == ':') &&
         std::ranges::all_of(text, [&](char c) { return is_plain(c) || more.contains(c); });
}

void read_name(const Keys& keys, Bytes key, std::string& into) {
  keys.text(key, into);
  if (keys.find(key) != nullptr && !is_name(into, "-_."))
    keys.refuse(key, "a name consists of letters, digits, '-', '_' and '.'.");
}

void read_path(const Keys& keys, Bytes key, std::string& into) {
  keys.text(key, into);
  if (!into.empty() && !into.starts_with('/'))
    keys.refuse(key, "the path must begin with '/', because it is used on the machines.");
}

Duration read_period(const Keys& keys, Bytes key, std::string& text) {
  constexpr std::int64_t kMillisecondsMax = std::int64_t{1} << 50;
  keys.text(key, text);
  const Result<std::int64_t> ms = options::parse_period(text);
  if (!ms)
    keys.refuse(key, fmt::format("'{}' is not a period such as 90s, 36h, 14d or 6mo.", text));
  return std::chrono::milliseconds(std::min(ms.value_or(0), kMillisecondsMax));
}

// On Kubernetes the schema refuses an ambiguous value, but only when it is new, so that an upgrade
// stops no resource. An old one gets the meaning that removes fewer backups.
void read_retention(const Keys& keys, Platform platform, std::string& text) {
  (void)read_period(keys, "keep", text);
  if (!options::parse_period(text)) return;
  if (platform == Platform::kubernetes) text = options::with_clear_units(text, "mo");
  if (const auto ms = options::parse_retention(text); !ms)
    keys.refuse("keep", ms.error().describe() + ".");
}

bool is_true(const Keys& keys, Bytes key) { return keys.choice(key, {"false", "true"}) == 1; }

// A number, or a range such as 3-6.
void read_shards(const Keys& keys, Platform platform, Description& out) {
  std::string text;
  keys.text("shards", text);
  Bytes most = text;
  const Bytes least = take_until(most, '-');
  if (least.empty() || !text.contains('-')) return keys.number("shards", out.shards, 1, kShardsMax);
  const std::int64_t low = parse_int(trim(least)).value_or(0),
                     high = parse_int(trim(most)).value_or(0);
  if (low < 1 || high < low || high > kShardsMax)
    return keys.refuse("shards",
                       fmt::format("'{}' is not a range such as 3-6, up to {}.", text, kShardsMax));
  if (platform == Platform::machines)
    keys.refuse("shards", "only the operator can add shards by itself, so give one number here.");
  out.shards = out.balance.shards_min = static_cast<int>(low);
  out.balance.shards_max = static_cast<int>(high);
}

void read_balance(const Keys& keys, Description& out) {
  balancer::Settings& balance = out.balance;
  balance.mode = static_cast<balancer::Mode>(
      keys.choice("balance", {balancer::kModeNames.begin(), balancer::kModeNames.end()}));
  std::string after = "3min";
  balance.patience = read_period(keys, "balanceAfter", after);
  if (!balancer::is_patience(balance.patience / 1ms))
    keys.refuse("balanceAfter", "the period must be from 4s to 24h.");
  keys.number("balanceBusy", balance.busy_percent, 0, 100);
  if (balance.mode != balancer::Mode::off && !out.is_cluster)
    keys.refuse("balance", "this needs 'mode: cluster'.");
}

void read_proxy(const Keys& keys, Description& out) {
  const auto proxy = keys.section("proxy", {"pin", "nonAtomic"});
  if (!proxy) return;
  proxy->text("pin", out.proxy_pin);
  out.is_proxy_non_atomic = is_true(*proxy, "nonAtomic");
  if (proxy->find("pin") != nullptr && !is_name(out.proxy_pin, "-_"))
    proxy->refuse("pin", "a tag consists of letters, digits, '-' and '_'.");
  if (!out.is_cluster || out.proxies == 0)
    keys.refuse("proxy", "this needs 'mode: cluster' and 'proxies'.");
}

void read_shape(const Keys& keys, Platform platform, Description& out) {
  out.is_cluster = keys.choice("mode", {"group", "cluster"}) == 1;
  out.has_quorum = keys.choice("durability", {"async", "quorum"}) == 1;
  out.shards = out.is_cluster ? 3 : 1;
  read_shards(keys, platform, out);
  keys.number("copies", out.copies, 1, kCopiesMax);
  keys.number("proxies", out.proxies, 0, kProxiesMax);
  read_name(keys, "groupName", out.group_name);
  if (!out.is_cluster && out.shards != 1) keys.refuse("shards", "this needs 'mode: cluster'.");
  if (out.is_cluster && out.shards < 3)
    keys.refuse("shards",
                "a cluster needs three shards, because its primaries hold the elections.");
  if (out.is_cluster && !out.group_name.empty())
    keys.refuse("groupName", "a cluster has no Sentinels that would use this name.");
  out.has_sentinels = !out.is_cluster && out.copies > 1;
  if (!out.is_cluster && out.copies < 2 && platform == Platform::machines)
    keys.refuse("copies", "a group needs two copies or more. The primary counts as one.");
  if (out.has_quorum && (out.copies < 3 || out.copies % 2 == 0))
    keys.refuse("copies", "'durability: quorum' needs an odd number of copies, at least 3.");
}

// Returns 0 if the key is absent.
std::int64_t read_amount(const Keys& keys, Bytes key) {
  constexpr std::int64_t kLeast = 1 << 20, kMost = std::int64_t{1} << 50;
  if (keys.find(key) == nullptr) return 0;
  std::string text;
  keys.text(key, text);
  std::string plain = lower(text);
  std::erase(plain, ' ');
  if (plain.ends_with("ib")) plain.pop_back();
  if (plain.ends_with('i')) plain.back() = 'b';  // Kubernetes writes Gi for what Redis calls gb
  const double quantity = std::min(parse_quantity(text).value_or(0), 2.0 * kMost);
  const std::int64_t bytes = parse_memory(plain).value_or(static_cast<std::int64_t>(quantity));
  if (bytes < kLeast || bytes > kMost)
    keys.refuse(key, fmt::format("'{}' is not an amount such as 512mb or 1.5Gi.", text));
  return bytes;
}

void read_room(const Keys& keys, Description& out) {
  out.memory = read_amount(keys, "memory");
  out.disk = read_amount(keys, "disk");
  if (out.disk != 0 && out.disk < node::kDataDiskBytesMin)
    keys.refuse("disk", "it must be at least 64mb.");
}

void read_users(const Keys& keys, Description& out) {
  out.users = {{"default", {"~*", "&*", "+@all"}}};
  for (const Tree* entry : keys.entries("users")) {
    const std::string path = "users." + entry->key;
    User user{entry->key, {}};
    for (Bytes rest = entry->text; !rest.empty();)
      if (const Bytes rule = take_until(rest, ' '); !rule.empty()) user.rules.emplace_back(rule);
    if (!is_name(user.name, "-_."))
      keys.refuse(*entry, path, "a name consists of letters, digits, '-', '_' and '.'.");
    if (user.name == kInternalUser || user.name == "password")
      keys.refuse(*entry, path, "this name is reserved.");
    if (const Result<> checked = check_rules(user.rules); !checked)
      keys.refuse(*entry, path, checked.error().text());
    User& place = user.name == "default" ? out.users.front() : out.users.emplace_back();
    place = std::move(user);
  }
}

void read_machine(const Keys& keys, const Tree& item, Description& out) {
  Machine machine{.host = item.text};
  if (item.kind == Tree::Kind::map) {
    const Keys its(item, {"host", "zone"}, keys.error(), "machines");
    its.required_text("host", machine.host);
    read_name(its, "zone", machine.zone);
  }
  machine.host = lower(machine.host);
  const bool has_port = std::ranges::count(machine.host, ':') == 1;
  if (has_port || !is_name(machine.host, "-.:"))
    keys.refuse(item, "machines",
                fmt::format("'{}' is not a host name or an IP address.{}", machine.host,
                            has_port ? " The key 'port' sets the ports." : ""));
  if (std::ranges::count(out.machines, machine.host, &Machine::host) > 0)
    keys.refuse(item, "machines", machine.host + " is listed twice.");
  out.machines.push_back(std::move(machine));
}

void read_machines(const Keys& keys, Description& out) {
  const Tree* const list = keys.find("machines");
  if (list == nullptr || list->kind != Tree::Kind::list)
    return keys.refuse("machines", "a list is required, such as [10.0.0.1, 10.0.0.2, 10.0.0.3].");
  for (const Tree& item : list->items) read_machine(keys, item, out);
  const auto require = [&](Bytes key, int count, Bytes what) {
    if (count > std::ssize(out.machines))
      keys.refuse(keys.find(key) != nullptr ? key : "machines",
                  fmt::format("{0} {1} need {0} machines, but {2} are listed.", count, what,
                              out.machines.size()));
  };
  require("copies", out.copies, "copies");
  require("proxies", out.proxies, "proxies");
  if (!out.is_cluster) require("machines", kSentinels, "Sentinels");
}

void read_ports(const Keys& keys, Description& out) {
  keys.number("port", out.port, 1024, kPortMax);
  keys.number("sentinelPort", out.sentinel_port, 1024, 65'535);
  keys.number("proxyPort", out.proxy_port, 1024, kPortMax);
  keys.number("metricsPort", out.metrics_port, 1024, kPortMax);
  struct Range {
    Bytes key;
    int first, count;
  };
  const Range ranges[] = {{"port", out.port, out.shards},
                          {"port", out.port + kBusAbove, out.is_cluster ? out.shards : 0},
                          {"sentinelPort", out.sentinel_port, out.is_cluster ? 0 : 1},
                          {"proxyPort", out.proxy_port, out.proxies > 0 ? 2 : 0},
                          {"proxyPort", out.proxy_port + kPlainProxyPortAbove,
                           out.proxies > 0 && keys.find("tls") != nullptr ? 2 : 0},
                          {"metricsPort", out.metrics_port, out.metrics_port > 0 ? out.shards : 0}};
  for (const Range& one : ranges)
    for (const Range& other : ranges)
      if (&one != &other && keys.find(one.key) != nullptr &&
          std::max(one.first, other.first) <
              std::min(one.first + one.count, other.first + other.count))
        keys.refuse(one.key, fmt::format("port {} is also needed for '{}'.",
                                         std::max(one.first, other.first), other.key));
}

void read_tls(const Keys& keys, Platform platform, Description& out) {
  const bool has_files = platform == Platform::machines;
  const auto section =
      keys.section("tls", has_files ? Keys::Names{"cert", "key", "ca"} : Keys::Names{"secret"});
  if (!section) return;
  Tls& tls = out.tls.emplace();
  if (!has_files) return section->required_text("secret", tls.secret);
  for (const auto& [key, file] : {std::pair<Bytes, std::string*>("cert", &tls.certificate_file),
                                  {"key", &tls.key_file},
                                  {"ca", &tls.ca_file}}) {
    section->required_text(key, *file);
    read_path(*section, key, *file);
  }
}

Keys::Names with_store_keys(Keys::Names names, Platform platform) {
  names.insert(names.end(), {"endpoint", "region"});
  if (platform == Platform::machines)
    names.insert(names.end(), {"credentials", "keyFile"});
  else
    names.insert(names.end(), {"secret", "keySecret", "claim"});
  return names;
}

Store read_store(const Keys& keys, Bytes place_key, Platform platform) {
  Store store;
  keys.text(place_key, store.place);
  keys.text("endpoint", store.endpoint);
  keys.text("region", store.region);
  read_path(keys, "credentials", store.credentials_file);
  read_path(keys, "keyFile", store.key_file);
  read_name(keys, "secret", store.secret);
  read_name(keys, "keySecret", store.key_secret);
  read_name(keys, "claim", store.claim);
  const bool is_s3 = store.place.starts_with("s3://");
  if (is_s3 && (store.place == "s3://" || store.place.starts_with("s3:///")))
    keys.refuse(place_key, "the name of a bucket must follow s3://.");
  if (!store.endpoint.empty() &&
      (!(store.endpoint.starts_with("https://") || store.endpoint.starts_with("http://")) ||
       store.endpoint.find_first_of("@?#") != std::string::npos))
    keys.refuse("endpoint", "https://host[:port][/path] is expected, or the same with http.");
  if (platform == Platform::machines && !is_s3 && !store.place.starts_with('/'))
    keys.refuse(place_key, "s3://bucket/prefix or the absolute path of a folder is required.");
  if (platform == Platform::kubernetes && (store.place.empty() || is_s3 != store.claim.empty()))
    keys.refuse(place_key, "either s3://bucket/prefix, or a folder and its 'claim', is required.");
  return store;
}

void read_backup(const Keys& keys, Platform platform, Description& out) {
  Keys::Names names = {"to", "schedule", "keep"};
  if (platform == Platform::kubernetes) names.emplace_back("newSource");
  const auto section = keys.section("backup", with_store_keys(names, platform));
  if (!section) return;
  Backup& backup = out.backup.emplace(Backup{.store = read_store(*section, "to", platform)});
  backup.is_new_source = is_true(*section, "newSource");
  section->text("schedule", backup.schedule);
  if (const auto parsed = options::parse_crontab(backup.schedule); !parsed)
    section->refuse("schedule", parsed.error().describe() + ".");
  read_retention(*section, platform, backup.keep);
}

void read_start(const Keys& keys, Description& out) {
  const auto start = keys.section("start", {"restore", "follow"});
  if (!start) return;
  if (const auto section =
          start->section("restore", with_store_keys({"from", "until"}, Platform::kubernetes))) {
    out.restore = {.store = read_store(*section, "from", Platform::kubernetes)};
    section->text("until", out.restore->until);
  }
  const auto section = start->section("follow", {"url", "secret"});
  if (!section) return;
  Follow& follow = out.follow.emplace();
  section->required_text("url", follow.url);
  read_name(*section, "secret", follow.secret);
  const auto source =
      client::parse_url(follow.url + (follow.secret.empty() ? "" : "?password-file=/-"));
  if (!source) section->refuse("url", source.error().text());
  if (source && !source->login.password.empty())
    section->refuse(
        "url", "put the password into a Secret, and give the name of that Secret in 'secret'.");
  if (out.restore) start->refuse("follow", "a deployment cannot both restore and follow.");
  if (out.is_cluster) start->refuse("follow", "only a group can follow another Redis.");
}

void read_storage(const Keys& keys, Description& out) {
  const auto storage = keys.section("storage", {"size", "className", "ephemeral"});
  if (!storage) return;
  storage->text("size", out.storage_size);
  storage->text("className", out.storage_class);
  out.is_ephemeral = is_true(*storage, "ephemeral");
  if (storage->find("size") != nullptr && parse_quantity(out.storage_size).value_or(0) < 1)
    storage->refuse("size", fmt::format("'{}' is not an amount such as 10Gi.", out.storage_size));
  if (out.is_ephemeral && out.has_quorum)
    storage->refuse("ephemeral", "'durability: quorum' needs volumes.");
  if (out.is_ephemeral && out.is_hibernating)
    keys.refuse("hibernate", "servers without volumes would lose their keys.");
}

void read_requests(const Keys& keys, Description& out) {
  const auto requests = keys.section("requests", {"restart", "backup", "switchover"});
  if (!requests) return;
  requests->text("restart", out.requests.restart);
  requests->text("backup", out.requests.backup);
  requests->text("switchover", out.requests.switchover);
}

// The operator passes the values of these keys on to Kubernetes, which checks them.
void check_passed_keys(const Keys& keys, const Description& description) {
  const Keys::Names role_names = {"servers", "sentinels", "proxies", "backup"};
  if (const auto roles = keys.section("roles", role_names))
    for (const Bytes role : role_names) (void)roles->section(role, {"resources", "pods"});
  const auto services = keys.section("services", {"main", "read"});
  if (!services) return;
  for (const Bytes name : {"main", "read"})
    if (const auto service = services->section(
            name, {"type", "labels", "annotations", "nodePort", "loadBalancerClass",
                   "loadBalancerSourceRanges", "externalTrafficPolicy"});
        service && service->choice("type", {"ClusterIP", "NodePort", "LoadBalancer"}) != 0 &&
        description.is_cluster && description.proxies == 0)
      service->refuse("type",
                      "outside clients cannot follow redirections, so this needs 'proxies'.");
}

void read_for_kubernetes(const Keys& keys, Description& out) {
  out.port = out.proxy_port = 6379;
  out.metrics_port = 9121;
  keys.text("image", out.image);
  out.is_paused = is_true(keys, "paused");
  out.is_hibernating = is_true(keys, "hibernate");
  out.allows_eviction = is_true(keys, "allowEviction");
  read_storage(keys, out);
  read_requests(keys, out);
  check_passed_keys(keys, out);
  if (const auto monitoring = keys.section("monitoring", {"podMonitor", "labels"}))
    out.has_pod_monitor = is_true(*monitoring, "podMonitor");
  if (const auto passwords = keys.section("passwords", {"secret", "grace"})) {
    std::string grace = "1h";
    read_name(*passwords, "secret", out.password_secret);
    out.password_grace = read_period(*passwords, "grace", grace);
  }
  read_start(keys, out);
}

}  // namespace

Result<Description> read_description(const Tree& tree, Platform platform) {
  Keys::Names known = {"mode",    "shards",       "copies",      "durability",
                       "memory",  "settings",     "users",       "tls",
                       "proxies", "backup",       "groupName",   "proxy",
                       "balance", "balanceAfter", "balanceBusy", "disk"};
  if (platform == Platform::machines)
    known.insert(known.end(),
                 {"name", "machines", "port", "sentinelPort", "proxyPort", "metricsPort"});
  else
    known.insert(known.end(),
                 {"image", "storage", "resources", "pods", "passwords", "start", "paused",
                  "allowEviction", "hibernate", "roles", "services", "monitoring", "requests"});
  std::optional<Error> error;
  const Keys keys(tree, known, error);
  Description out;
  read_shape(keys, platform, out);
  read_balance(keys, out);
  read_proxy(keys, out);
  read_room(keys, out);
  if (platform == Platform::machines) {
    keys.required_text("name", out.name);
    read_name(keys, "name", out.name);
    read_machines(keys, out);
    read_ports(keys, out);
  } else {
    read_for_kubernetes(keys, out);
  }
  read_users(keys, out);
  read_tls(keys, platform, out);
  read_backup(keys, platform, out);
  out.settings = read_settings(keys, out, platform);
  if (error) return std::unexpected(*std::move(error));
  return out;
}

}  // namespace banyan::deploy
