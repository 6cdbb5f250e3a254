// Imagined: gives a Survey the replies of nodes that a test imagines.
//
// Threads   None.
#pragma once

#include <fmt/format.h>

#include "operations/survey.h"

namespace banyan::operations {

class Imagined {
 public:
  virtual ~Imagined() = default;
  virtual Survey& survey() = 0;

  void info(const std::string& address, const std::string& text) {
    survey().on_info(address, read_info(text + fields_[address]), now_);
  }
  void primary(const std::string& address, const std::vector<std::string>& replicas = {}) {
    std::string text = fmt::format("role:master\nrun_id:{}\nmaster_repl_offset:100\n", address);
    for (std::size_t i = 0; i < replicas.size(); ++i) {
      const Address to = *parse_address(replicas[i]);
      text += fmt::format("slave{}:ip={},port={},state=online,offset=60\n", i, to.host, to.port);
    }
    info(address, text);
  }
  void replica(const std::string& address, const std::string& of, bool is_linked = true) {
    const Address to = *parse_address(of);
    info(address, fmt::format("role:slave\nrun_id:{}\nmaster_host:{}\nmaster_port:{}\n"
                              "master_link_status:{}\n",
                              address, to.host, to.port, is_linked ? "up" : "down"));
  }
  // Adds fields to the INFO that this node reports from now on.
  void set_fields(const std::string& address, std::string fields) {
    fields_[address] = std::move(fields);
  }
  void silent(const std::string& address) { survey().on_failure(address, "refused", now_); }
  void map(const std::string& from, const std::string& text) {
    survey().on_cluster_nodes(from, read_cluster_nodes(text), now_);
  }
  // A Sentinel on each of the hosts watches the group g, and reaches all the others. `change` may
  // alter what one of them says.
  void watch(const std::vector<std::string>& hosts, const std::string& primary,
             const std::vector<std::string>& replicas,
             const std::function<void(const std::string& host, Watch&)>& change = nullptr) {
    for (const std::string& host : hosts) {
      Watch its = {.primary = {.address = primary, .quorum = 2}};
      for (const std::string& each : replicas)
        its.replicas.push_back({.address = each, .is_linked = true});
      for (const std::string& other : hosts)
        if (other != host) its.sentinels.push_back({.address = other + ":26379"});
      if (change) change(host, its);
      info(host + ":26379", "run_id:" + host + ":26379\n");
      survey().on_report(host + ":26379", {.watches = {{"g", its}}}, now_);
    }
  }
  UnixMs now() const { return now_; }

 protected:
  UnixMs now_ = 1'000'000;

 private:
  std::map<std::string, std::string> fields_;
};

}  // namespace banyan::operations
