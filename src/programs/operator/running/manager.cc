#include "programs/operator/running/manager.h"

#include <fmt/format.h>
#include <unistd.h>

#include "base/take_until.h"
#include "http/exposition.h"
#include "os/process.h"
#include "programs/operator/election.h"

namespace banyan::kubernetes {
namespace {

void say(const std::string& line) { print_line("banyan-operator", line); }

std::string host_name() {
  char name[256] = {};
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "";
}

}  // namespace

Manager::Manager(net::KernelEnv& env, ApiConnection& connection, const CommandLine& told)
    : env_(env),
      connection_(connection),
      told_(told),
      office_{env,
              connection,
              {told.image, told.cluster_domain},
              [this](Bytes plural) { return is_watched(plural); },
              [this] { return leads(); }} {}

Error Manager::run() {
  Loop& loop = env_.main_loop();
  http::Server pages(loop, [this](const http::Request& request, const Address&) -> http::Response {
    return answer(request);
  });
  const auto listen = [&](const Address& at) {
    return loop.listen(at, {},
                       [&](std::unique_ptr<Stream> stream) { pages.accept(std::move(stream)); });
  };
  Result<std::unique_ptr<Listener>> listener, ipv6_listener;
  if (told_.metrics) listener = listen(*told_.metrics);
  // One manifest serves clusters with either kind of address. A node may lack IPv6.
  if (told_.metrics && told_.metrics->host == "0.0.0.0")
    ipv6_listener = listen({"::", told_.metrics->port, ""});
  if (!listener) return std::move(listener).error().in("listen on " + told_.metrics->to_string());
  // The threads must inherit the blocked signals. The campaign ends the process when it has
  // resigned.
  for (const Signal signal : {Signal::terminate, Signal::interrupt})
    env_.on_signal(signal, [this] {
      if (is_ending_.exchange(true) || told_.lease.empty()) ::_exit(0);
    });
  std::vector<const Kind*> kinds = {&kBanyan, &kSecret};
  kinds.insert(kinds.end(), std::begin(kListedKinds), std::end(kListedKinds));
  for (const Kind* kind : kinds)
    watches_.emplace_back(loop, connection_, *kind, told_.space,
                          std::bind_front(&Manager::on_change, this), say);
  if (!told_.lease.empty()) std::thread([this] { campaign(); }).detach();
  std::thread([this] { supervise(); }).detach();
  ::_exit(env_.run());
}

bool Manager::leads() const {
  return !is_ending_ && (told_.lease.empty() || os::monotonic_now() < leads_until_.load());
}

bool Manager::is_watched(Bytes plural) const {
  return std::ranges::any_of(
      watches_, [&](const Watch& each) { return each.kind().plural == plural && each.is_on(); });
}

void Manager::on_change(const Kind& kind, const Object& object, bool is_edit) {
  if (&kind == &kBanyan && !is_edit) must_list_ = true;
  const std::string& space = at(object, "metadata.namespace").text;
  const std::lock_guard lock(mutex_);
  for (auto& [key, keeper] : keepers_)
    if (object.is_null() ||
        (key.first == space && (kind.is_watched_whole ||
                                key.second == at(object, "metadata.labels", kResourceLabel).text)))
      keeper.on_change({std::string(kind.plural), name_of(object)});
}

// The election is not held back with the other requests, because all of them depend on it.
void Manager::campaign() {
  constexpr Duration kLook = 100ms, kAfterFailure = 2s;
  Bytes name = told_.lease;
  const Api api([this](HttpRequest request) { return connection_.send(std::move(request)); },
                std::string(take_until(name, '/')));
  Election election(api, std::string(name), host_name() + "_" + random_hex(env_, 8));
  std::string last_news;
  for (Instant next{}; !is_ending_; std::this_thread::sleep_for(kLook)) {
    if (os::monotonic_now() < next) continue;
    const Result<> campaigned = election.campaign(os::monotonic_now(), env_.unix_ms());
    leads_until_ = election.leads_until();
    next = os::monotonic_now() + (campaigned ? Election::kRenewEvery : kAfterFailure);
    const std::string news = !campaigned ? "The election fails: " + campaigned.error().describe()
                             : leads()   ? "This operator is the leader."
                                         : "Another operator is the leader.";
    if (std::exchange(last_news, news) != news) say(news);
  }
  if (const Result<> resigned = election.resign(); !resigned) say(resigned.error().describe());
  ::_exit(0);
}

Result<> Manager::add_keepers(const Api& api) {
  std::vector<Key> keys = {{told_.space, told_.resource}};
  if (told_.resource.empty()) {
    keys.clear();
    connection_.wait_while_held_back();
    TRY(const std::vector<Object> resources, api.list(kBanyan));
    for (const Object& each : resources)
      keys.emplace_back(at(each, "metadata.namespace").text, name_of(each));
  }
  const std::lock_guard lock(mutex_);
  for (const Key& key : keys) keepers_.try_emplace(key, office_, key.first, key.second);
  return {};
}

// A resource may have been created again while its keeper was ending, so an end is followed by a
// list.
void Manager::supervise() {
  constexpr Duration kLook = 200ms, kPoll = 2s;
  const Api api([this](HttpRequest request) { return connection_.send(std::move(request)); },
                told_.space);
  std::string last_error;
  for (Instant next_poll{};; std::this_thread::sleep_for(kLook)) {
    if (const std::lock_guard lock(mutex_);
        std::erase_if(keepers_, [](const auto& each) { return each.second.has_ended(); }) > 0) {
      if (!told_.resource.empty()) ::_exit(0);
      must_list_ = true;
    }
    const bool polls =
        (!is_watched(kBanyan.plural) || !last_error.empty()) && os::monotonic_now() >= next_poll;
    if (!leads() || !(must_list_.exchange(false) || polls)) continue;
    next_poll = os::monotonic_now() + kPoll;
    const Result<> added = add_keepers(api);
    const std::string error = added ? "" : added.error().describe();
    if (std::exchange(last_error, error) != error)
      say(added ? "The resources can be listed again." : error);
  }
}

http::Response Manager::answer(const http::Request& request) {
  if (request.path == "/metrics")
    return {.body = metrics(), .type = "text/plain; version=0.0.4; charset=utf-8"};
  if (request.path == "/alive") return {.body = "OK\n"};
  if (request.path != "/health")
    return {.status = http::Status::not_found,
            .body = "The pages are /metrics, /health and /alive.\n"};
  const std::string failure = connection_.figures().failure;
  if (failure.empty()) return {.body = "OK\n"};
  return {.status = http::Status::unavailable, .body = failure + "\n"};
}

std::string Manager::metrics() {
  using http::MetricType;
  http::Exposition page;
  const ApiConnection::Figures figures = connection_.figures();
  page.one("banyan_operator_leader", MetricType::gauge, "1 if this operator is the leader.",
           leads() ? 1 : 0);
  page.one("banyan_operator_passes_total", MetricType::counter,
           "The number of times that a resource was compared with its spec.",
           static_cast<double>(office_.passes));
  page.one("banyan_operator_api_requests_total", MetricType::counter,
           "The number of requests to the API server.", static_cast<double>(figures.requests));
  page.one("banyan_operator_api_throttled_total", MetricType::counter,
           "The number of requests that were answered with status 429.",
           static_cast<double>(figures.throttled));
  page.begin("banyan_operator_watching", MetricType::gauge,
             "1 if the objects of a kind are watched, and 0 if they are polled.");
  for (const Watch& watch : watches_)
    page.add({{"kind", watch.kind().name}}, watch.is_on() ? 1 : 0);
  page.begin("banyan_operator_resource_ready", MetricType::gauge, "1 if the resource is ready.");
  const std::lock_guard lock(mutex_);
  if (leads())
    for (const auto& [key, keeper] : keepers_)
      page.add({{"resource_namespace", key.first}, {"resource", key.second}},
               keeper.is_ready() ? 1 : 0);
  return page.text();
}

}  // namespace banyan::kubernetes
