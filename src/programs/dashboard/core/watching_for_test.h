// Watching: a Board to which a test gives the replies of imagined nodes.
//
// Threads   None.
#pragma once

#include <fmt/format.h>

#include "client/url.h"
#include "programs/dashboard/core/board.h"

namespace banyan::dashboard {

class Watching {
 public:
  explicit Watching(const char* url) : board_(*client::parse_url(url)) {}

  Survey& survey() { return board_.survey(); }
  void primary(const std::string& address, const std::vector<std::string>& replicas = {}) {
    std::string info = fmt::format("role:master\nrun_id:{}\nmaster_repl_offset:100\n", address);
    for (std::size_t i = 0; i < replicas.size(); ++i) {
      const Address to = *parse_address(replicas[i]);
      info += fmt::format("slave{}:ip={},port={},state=online,offset=60\n", i, to.host, to.port);
    }
    survey().on_info(address, info + fields_[address], now_);
  }
  void replica(const std::string& address, const std::string& of, bool is_linked = true) {
    const Address to = *parse_address(of);
    survey().on_info(address,
                     fmt::format("role:slave\nrun_id:{}\nmaster_host:{}\nmaster_port:{}\n"
                                 "master_link_status:{}\n",
                                 address, to.host, to.port, is_linked ? "up" : "down") +
                         fields_[address],
                     now_);
  }
  // Adds fields to those that primary(), replica() and sentinel() report for this node.
  void set_fields(const std::string& address, std::string fields) {
    fields_[address] = std::move(fields);
  }
  void set_proxies(std::vector<ProxyView> proxies) { board_.set_proxies(std::move(proxies)); }
  void silent(const std::string& address) { survey().on_failure(address, "refused", now_); }
  void map(const std::string& from, const std::string& text) {
    survey().on_cluster_nodes(from, text, now_);
  }
  void sentinel(const std::string& address) {
    survey().on_info(address, "run_id:" + address + "\n" + fields_[address], now_);
  }
  void watched(const std::vector<std::vector<std::string>>& entries, bool are_sentinels) {
    std::vector<resp::Value> items;
    for (const auto& words : entries) {
      std::vector<resp::Value> fields;
      for (const std::string& word : words)
        fields.push_back(resp::Value::of_text(resp::Value::Kind::bulk, word));
      items.push_back(resp::Value::of_items(resp::Value::Kind::array, std::move(fields)));
    }
    survey().on_watched("g", resp::Value::of_items(resp::Value::Kind::array, std::move(items)),
                        are_sentinels, now_);
  }
  std::string later(UnixMs by = 1000) {
    now_ += by;
    return board_.refresh(now_);
  }
  std::string headline() {
    later();
    return board_.assessment().headline;
  }
  bool has_problem(Bytes text) {
    for (const Problem& each : board_.assessment().problems)
      if (each.text.find(text) != std::string::npos) return true;
    return false;
  }
  Board& board() { return board_; }
  UnixMs now() const { return now_; }

 private:
  Board board_;
  std::map<std::string, std::string> fields_;
  UnixMs now_ = 1'000'000;
};

}  // namespace banyan::dashboard
