#include "operations/platform.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::operations {
namespace {

struct Pod {
  Bytes name = {}, space = {};
};

// A pod has the host name POD.RESOURCE-pods.NAMESPACE.svc.DOMAIN.
Pod pod_in(Bytes host, Bytes* resource = nullptr) {
  constexpr Bytes kSuffix = "-pods";
  const Bytes name = take_until(host, '.'), service = take_until(host, '.');
  const Bytes space = take_until(host, '.');
  if (take_until(host, '.') != "svc" || !service.ends_with(kSuffix)) return {};
  if (resource != nullptr) *resource = service.substr(0, service.size() - kSuffix.size());
  return {name, space};
}

std::string host_name_of(const std::string& address, const Node& node) {
  return node.host_name.empty() ? machine_of(address) : node.host_name;
}

std::string port_in(const std::string& address) { return address.substr(address.rfind(':') + 1); }

// Returns the unit of the node at `port`, if it is set up like the one at `model_port`.
std::string unit_like(Bytes model_file, Bytes model_port, Bytes port) {
  constexpr std::pair<Bytes, Bytes> kUnits[] = {{"/etc/banyan/banyan.conf", "banyan"},
                                                {"/etc/banyan/sentinel.conf", "banyan-sentinel"},
                                                {"/etc/redis/redis.conf", "redis-server"},
                                                {"/etc/redis/sentinel.conf", "redis-sentinel"},
                                                {"/etc/valkey/valkey.conf", "valkey-server"},
                                                {"/etc/valkey/sentinel.conf", "valkey-sentinel"}};
  for (const auto& [file, unit] : kUnits)
    if (model_file == file && model_port == port) return std::string(unit);
  if (model_file.ends_with(fmt::format("/banyan@{}.conf", model_port)))
    return fmt::format("banyan@{}", port);
  if (model_file.ends_with(fmt::format("/sentinel@{}.conf", model_port)))
    return fmt::format("banyan-sentinel@{}", port);
  return "";
}

}  // namespace

// The other machines have units of the same name, so the line must be right wherever it is pasted.
std::string on_machine_of(const std::string& address, Bytes line) {
  const std::string host = parse_address(address).value_or(Address()).host;
  if (host == "127.0.0.1" || host == "::1" || host == "localhost") return std::string(line);
  return fmt::format("ssh {} {}", shell_word("root@" + host),
                     line.contains('\'') ? shell_word(line) : std::string(line));
}

std::string shell_word(Bytes word) {
  const auto is_plain = [](char c) {
    return (to_lower(c) >= 'a' && to_lower(c) <= 'z') || (c >= '0' && c <= '9') ||
           Bytes("+-_./:@,=%").contains(c);
  };
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return std::string(word);
  std::string quoted = "'";
  for (const char c : word)
    quoted += c == '\'' ? "'\\''" : std::string(1, static_cast<unsigned char>(c) < ' ' ? '?' : c);
  return quoted + "'";
}

Platform::Platform(const Survey& survey) : survey_(survey) {
  for (const auto& [address, node] : survey.nodes()) {
    is_described_ |= !node.report.setting("described-settings").empty();
    if (password_file_.empty() && !node.report.setting("described-settings").empty())
      password_file_ = node.report.setting("masterauth-file");
    if (authority_.empty()) authority_ = node.report.setting("tls-ca-cert-file");
    const std::string host = host_name_of(address, node);
    Bytes resource;
    if (const Pod pod = pod_in(host, &resource); !pod.name.empty()) {
      space_ = pod.space;
      resource_ = resource;
      is_described_ = true;
    }
  }
}

const Node* Platform::find(const std::string& address) const {
  const auto found = survey_.nodes().find(address);
  return found == survey_.nodes().end() ? nullptr : &found->second;
}

std::string Platform::pod_of(const std::string& address) const {
  const Node* const node = find(address);
  if (node == nullptr) return "";
  const std::string host = host_name_of(address, *node);
  const Bytes name = pod_in(host).name;
  return name.empty() ? "" : shell_word(name);
}

std::string Platform::unit_of(const std::string& address) const {
  const Node* const node = find(address);
  if (node == nullptr) return "";
  const std::string port = port_in(address);
  if (node->heard != 0) return unit_like(node->facts.config_file, port, port);
  for (const auto& [other_address, other] : survey_.nodes())
    if (std::string unit = unit_like(other.facts.config_file, port_in(other_address), port);
        !unit.empty() && other.is_sentinel == node->is_sentinel)
      return unit;
  if (!is_described_) return "";
  return fmt::format("banyan{}@{}", node->is_sentinel ? "-sentinel" : "", port);
}

std::string Platform::kubectl(Bytes words) const {
  return fmt::format("kubectl -n {} {}", shell_word(space_), words);
}

// The image has no shell, and kubectl passes no variables on.
std::string Platform::cli(const std::string& address) const {
  const Address at = parse_address(address).value_or(Address());
  const std::string pod = pod_of(address);
  std::string line =
      pod.empty() ? fmt::format("redis-cli -h {} -p {}", shell_word(at.host), at.port)
                  : kubectl(fmt::format(
                        "exec -i {} -- redis-cli -p {} --no-auth-warning -a \"$REDISCLI_AUTH\"",
                        pod, at.port));
  if (is_kubernetes() || !password_file_.empty()) line += " --user banyan";
  if (!survey_.is_encrypted()) return line;
  return line + " --tls" + (authority_.empty() ? "" : " --cacert " + shell_word(authority_));
}

std::string Platform::log(const std::string& address) const {
  if (const std::string pod = pod_of(address); !pod.empty()) return kubectl("logs " + pod);
  const Node* const node = find(address);
  const Bytes file = node == nullptr ? "" : node->report.setting("logfile");
  const std::string unit = unit_of(address);
  return on_machine_of(address, !file.empty() ? "tail " + shell_word(file)
                                              : "journalctl -n 30 -u " +
                                                    shell_word(unit.empty() ? "banyan*" : unit));
}

std::string Platform::restart(const std::string& address) const {
  if (const std::string pod = pod_of(address); !pod.empty()) return kubectl("delete pod " + pod);
  const std::string unit = unit_of(address);
  return unit.empty() ? "" : on_machine_of(address, "systemctl restart " + shell_word(unit));
}

std::string Platform::restart_proxy(const std::string& address) const {
  if (!is_described_ || is_kubernetes()) return "";
  return on_machine_of(address,
                       "systemctl restart " + shell_word("banyan-proxy@" + port_in(address)));
}

void Platform::add_login(Remedy& remedy) const {
  if (std::ranges::none_of(remedy.lines,
                           [](const std::string& line) { return line.contains("redis-cli"); }))
    return;
  if (is_kubernetes())
    remedy.lines.insert(
        remedy.lines.begin(),
        fmt::format("REDISCLI_AUTH=$({} | base64 -d | head -n 1)",
                    kubectl(fmt::format("get secret {} -o jsonpath={{.data.password}}",
                                        shell_word(resource_ + "-internal")))));
  else if (!password_file_.empty())
    remedy.lines.insert(
        remedy.lines.begin(),
        fmt::format("export REDISCLI_AUTH=$(head -n 1 {})     # on any of the machines",
                    shell_word(password_file_)));
}

Remedy Platform::send(std::string advice, std::vector<Order> orders) const {
  std::vector<std::string> lines;
  for (const Order& order : orders) {
    std::string& line = lines.emplace_back(cli(order.address));
    for (const std::string& word : order.words) line += " " + shell_word(word);
  }
  return {std::move(advice), std::move(lines), std::move(orders)};
}

Remedy Platform::set(std::string advice, const std::vector<std::string>& servers,
                     const client::Words& settings) const {
  client::Words words = {"CONFIG", "SET"};
  words.insert(words.end(), settings.begin(), settings.end());
  std::vector<Order> orders;
  for (const std::string& address : servers) {
    orders.push_back({address, words});
    if (const Node* const node = find(address);
        node != nullptr && !node->facts.config_file.empty() && !is_kubernetes())
      orders.push_back({address, {"CONFIG", "REWRITE"}});
  }
  if (is_described_)
    advice += fmt::format(" If the {} has the present value, change it there too.",
                          is_kubernetes() ? "resource" : "description");
  return send(std::move(advice), std::move(orders));
}

}  // namespace banyan::operations
