#include "node/cluster/errands.h"

#include "node/search/search_driver.h"

namespace banyan::node {

namespace {
constexpr Duration kErrandTimeMax = 2s;
}  // namespace

void Errands::send(const cluster::Node& target, const Commands& commands, Done done) {
  const int port = target.address.client_port(node_.settings().tls.cluster);
  errands_.emplace_back(*this, Address{target.address.host, static_cast<std::uint16_t>(port), {}},
                        commands, std::move(done));
}

bool Errands::lacks_functions(const cluster::Node& target) const {
  return target.slots.empty() &&
         (!node_.shared().functions.all().empty() || !node_.search().catalogs().empty());
}

void Errands::copy_functions(const cluster::Node& target, Task done) {
  Commands loads;
  for (const auto& [name, library] : node_.shared().functions.all())
    loads.push_back({"FUNCTION", "LOAD", library->text});
  for (const auto& [database, catalog] : node_.search().catalogs()) {
    loads.push_back({"SELECT", std::to_string(database)});
    loads.push_back({"FT._MERGE", catalog});
  }
  const std::string to = fmt::format("{}:{}", target.address.host,
                                     target.address.client_port(node_.settings().tls.cluster));
  send(target, loads, [this, to, done = std::move(done)](const std::string& error) mutable {
    if (!error.empty())
      node_.logger().warning(
          "Could not copy the functions to the new node {}: {}. Check masterauth, and load them "
          "there with FUNCTION RESTORE.",
          to, error);
    done();
  });
}

Errands::Errand::Errand(Errands& owner, const Address& to, const Commands& commands, Done done)
    : owner_(owner),
      done_(std::move(done)),
      connection_(owner.node_.env().main_loop(), to, *this,
                  {.connect = owner.node_.connect_options(owner.node_.settings().tls.cluster)}),
      timer_(owner.node_.env().main_loop().call_after(kErrandTimeMax,
                                                      [this] { end("the request timed out"); })) {
  const auto hear = [this](const resp::Value& reply) { on_reply(reply); };
  const config::Replication& s = owner.node_.settings().replication;
  if (!s.primary_password.empty()) {
    std::vector<Bytes> words{"AUTH"};
    if (!s.primary_user.empty()) words.emplace_back(s.primary_user);
    words.emplace_back(s.primary_password);
    connection_.send(words, hear);
  }
  for (const std::vector<std::string>& command : commands)
    connection_.send(std::vector<Bytes>(command.begin(), command.end()), hear);
}

Errands::Errand::~Errand() { owner_.node_.env().main_loop().cancel(timer_); }

void Errands::Errand::on_reply(const resp::Value& reply) {
  if (reply.is_error() && !reply.text.ends_with("already exists")) return end(reply.text);
  if (connection_.awaited() == 0) end("");
}

void Errands::Errand::end(Bytes error) {
  const std::string kept(error);  // it may lie in the connection
  Done done = std::move(done_);
  owner_.errands_.remove_if([this](const Errand& each) { return &each == this; });
  done(kept);
}

}  // namespace banyan::node
