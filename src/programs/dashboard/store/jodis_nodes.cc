#include "programs/dashboard/store/jodis_nodes.h"

#include <algorithm>

#include "json/writer.h"

namespace banyan::dashboard {
namespace {

constexpr Bytes kProxyPrefix = "proxy-";

std::string proxy_node(const std::string& address) { return std::string(kProxyPrefix) + address; }

std::string proxy_record(const std::string& address) {
  return json::write_object({{"addr", address}, {"state", "online"}});
}

}  // namespace

void JodisNodes::show(const std::vector<std::string>& running) {
  if (unanswered_ > 0) return;
  running_ = running;
  failure_.clear();
  client_.list(path_, expect("list " + path_, [this](const ZooKeeper::Reply& reply) {
                 if (reply.code == ZooKeeper::Code::ok) return update(reply.children);
                 client_.create_with_parents(
                     {.path = path_, .rights_of_others = ZooKeeper::kMayRead},
                     expect("create " + path_, [this](const ZooKeeper::Reply&) { update({}); }));
               }));
}

void JodisNodes::update(const std::vector<std::string>& children) {
  if (running_.empty()) return;
  for (const std::string& proxy : running_)
    if (std::ranges::find(children, proxy_node(proxy)) == children.end())
      client_.create({.path = path_ + "/" + proxy_node(proxy),
                      .data = proxy_record(proxy),
                      .rights_of_others = ZooKeeper::kMayRead},
                     expect("create a node in " + path_));
  for (const std::string& child : children)
    if (child.starts_with(kProxyPrefix) &&
        std::ranges::find(running_, child, proxy_node) == running_.end())
      remove_if_ours(child);
}

void JodisNodes::remove_if_ours(const std::string& child) {
  const std::string path = path_ + "/" + child;
  client_.get(
      path, expect("read " + path, [this, path, child](const ZooKeeper::Reply& found) {
        if (found.owner == 0 && found.data == proxy_record(child.substr(kProxyPrefix.size())))
          client_.remove(path, found.version, expect("remove " + path));
      }));
}

ZooKeeper::OnReply JodisNodes::expect(std::string action, OnSuccess on_success) {
  ++unanswered_;
  return [this, action = std::move(action),
          on_success = std::move(on_success)](const Result<ZooKeeper::Reply>& reply) mutable {
    using enum ZooKeeper::Code;
    if (has_code(reply, ok) || has_code(reply, no_node) || has_code(reply, node_exists)) {
      if (on_success) on_success(*reply);
    } else if (reply && failure_.empty()) {  // the Store reports a lost connection by itself
      failure_ = client_.describe(reply, action);
    }
    if (--unanswered_ > 0) return;
    // A deployment without proxies needs no access to /jodis.
    if (failure_.empty() || running_.empty()) return troubles_.clear(Troubles::Task::announcing);
    troubles_.note(Troubles::Task::announcing, failure_);
  };
}

}  // namespace banyan::dashboard
