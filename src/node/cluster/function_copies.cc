#include "node/cluster/function_copies.h"

namespace banyan::node {

namespace {
constexpr Duration kCopyTimeMax = 2s;
}  // namespace

bool FunctionCopies::is_due(const cluster::Node& target) const {
  return target.slots.empty() && !node_.shared().functions.all().empty();
}

void FunctionCopies::start(const cluster::Node& target, Task done) {
  const int port = target.address.client_port(node_.settings().tls.cluster);
  copies_.emplace_back(*this, Address{target.address.host, static_cast<std::uint16_t>(port), {}},
                       std::move(done));
}

FunctionCopies::Copy::Copy(FunctionCopies& owner, const Address& to, Task done)
    : owner_(owner),
      to_(to),
      done_(std::move(done)),
      connection_(owner.node_.env().main_loop(), to, *this,
                  {.connect = owner.node_.connect_options(owner.node_.settings().tls.cluster)}),
      timer_(owner.node_.env().main_loop().call_after(kCopyTimeMax, [this] { end("no answer"); })) {
  const auto hear = [this](const resp::Value& reply) { on_reply(reply); };
  const config::Replication& s = owner.node_.settings().replication;
  if (!s.primary_password.empty()) {
    std::vector<Bytes> words{"AUTH"};
    if (!s.primary_user.empty()) words.emplace_back(s.primary_user);
    words.emplace_back(s.primary_password);
    connection_.send(words, hear);
  }
  for (const auto& [name, library] : owner.node_.shared().functions.all())
    connection_.send({"FUNCTION", "LOAD", library->text}, hear);
}

FunctionCopies::Copy::~Copy() { owner_.node_.env().main_loop().cancel(timer_); }

void FunctionCopies::Copy::on_reply(const resp::Value& reply) {
  if (reply.is_error() && !reply.text.ends_with("already exists")) return end(reply.text);
  if (connection_.awaited() == 0) end("");
}

void FunctionCopies::Copy::end(const std::string& error) {
  if (!error.empty())
    owner_.node_.logger().warning(
        "Could not copy the functions to the new node {}: {}. Check masterauth, and load them "
        "there with FUNCTION RESTORE.",
        to_.to_string(), error);
  Task done = std::move(done_);
  owner_.copies_.remove_if([this](const Copy& each) { return &each == this; });
  done();
}

}  // namespace banyan::node
