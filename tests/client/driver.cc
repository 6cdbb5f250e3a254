// banyan-client-driver SERVERS [--authority FILE] [--zone NAME:LAG_MS] [--own-writes]
//                      [--quorum-of NODES] [--timeout MS] ask
// banyan-client-driver SERVERS ... load SECONDS THREADS
// banyan-client-driver SERVERS ... scenario NAME
//
// The client library, for tests/client/client_test.py. SERVERS is an address, or
// ring:PLACES,ADDRESS*WEIGHT,...
//
//   ask    reads commands, one a line, words between spaces, and prints each reply on a line.
//          Before a command may stand: cached, nearest, replica. `fetch KEY VALUE MS [FILTER]` is
//          get_or_load() with a loader that takes so long, and prints how often it was called too;
//          `forget KEY` follows a change of the database. `together`, `atomic` and `watching KEY ,`
//          run what follows, with a comma between commands, in one pipeline or transaction; those
//          that begin with `now` run before its MULTI. `listen names|sharded CHANNEL` subscribes,
//          and `hear` prints the next message, or `gap`.
//   load   reads and counts as fast as it can, and prints what became of the calls.
//   scenario  runs a function of scenarios.h, and prints nothing unless it fails.
#include <banyan/client.h>

#include <atomic>
#include <iostream>
#include <sstream>
#include <thread>
#include <utility>

#include "scenarios.h"

namespace {

using Clock = std::chrono::steady_clock;

std::string to_text(const banyan::Reply& reply) {
  if (reply.is_nil()) return "(nil)";
  if (reply.kind() != banyan::Kind::list && reply.kind() != banyan::Kind::map)
    return std::string(reply.text());
  std::string out = "[";
  for (std::size_t i = 0; i < reply.size(); ++i) out += (i == 0 ? "" : " ") + to_text(reply[i]);
  return out + "]";
}

std::string fetch(banyan::Client& client, const std::vector<std::string>& words) {
  static int questions = 0;
  banyan::Load how(std::chrono::minutes(1));
  how.absent(std::chrono::minutes(1));
  if (words.size() > 4) how.filter(words[4]);
  const auto found = client.get_or_load(words.at(1), how, [&]() -> std::optional<std::string> {
    ++questions;
    std::this_thread::sleep_for(std::chrono::milliseconds(std::stoi(words.at(3))));
    if (words[2] == "-") return std::nullopt;
    return words[2];
  });
  return found.value_or("(nil)") + " " + std::to_string(questions);
}

std::string run_together(banyan::Client& client, const std::vector<std::string>& words) {
  const bool watches = words[0] == "watching";
  banyan::Pipeline pipeline;
  std::vector<banyan::Slot<banyan::Reply>> replies;
  const auto add_all = [&](banyan::Pipeline& to, banyan::Transaction* now = nullptr) {
    std::vector<std::string> command;
    for (std::size_t i = watches ? 3 : 1; i <= words.size(); ++i)
      if (i < words.size() && words[i] != ",")
        command.push_back(words[i]);
      else if (now != nullptr && !command.empty() && command[0] == "now")
        now->command(std::vector<std::string>(command.begin() + 1, command.end())), command.clear();
      else
        replies.push_back(to.command(std::exchange(command, {})));
  };
  if (watches) {
    const bool done = client.transaction(
        {words.at(1)}, [&](banyan::Transaction& change) { add_all(change.then(), &change); });
    return done ? "done" : "left out";
  }
  add_all(pipeline);
  words[0] == "atomic" ? client.run_atomic(pipeline) : client.run(pipeline);
  std::string out;
  for (const auto& reply : replies) {
    const auto result = reply.result();
    out += (out.empty() ? "" : " ") +
           (result ? to_text(*result) : "error " + std::string(result.error().what()));
  }
  return out;
}

std::string hear(banyan::Subscription& subscription) {
  const auto heard = subscription.next(std::chrono::seconds(20));
  if (!heard) return "nothing";
  return heard->kind == banyan::Message::Kind::gap ? "gap" : heard->channel + " " + heard->text;
}

void ask(banyan::Client& client) {
  std::optional<banyan::Subscription> subscription;
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream in(line);
    std::vector<std::string> words;
    for (std::string word; in >> word;) words.push_back(word);
    const std::string way = words.empty() ? "" : words[0];
    try {
      const auto run = [&](auto&& style) { return to_text(style.command(words)); };
      if (way == "fetch" || way == "forget") {
        if (way == "forget") client.forget(words.at(1));
        std::cout << (way == "fetch" ? fetch(client, words) : "OK") << '\n' << std::flush;
        continue;
      }
      if (way == "listen" || way == "hear") {
        if (way == "listen")
          subscription =
              client.subscribe({words.at(2)}, words[1] == "sharded" ? banyan::Channels::sharded
                                                                    : banyan::Channels::names);
        std::cout << (way == "hear" ? hear(subscription.value()) : "OK") << '\n' << std::flush;
        continue;
      }
      if (way == "together" || way == "atomic" || way == "watching") {
        std::cout << run_together(client, words) << '\n' << std::flush;
        continue;
      }
      const bool has_way = way == "cached" || way == "nearest" || way == "replica";
      if (has_way) words.erase(words.begin());
      std::cout << (way == "cached"    ? run(client.cached())
                    : way == "nearest" ? run(client.nearest())
                    : way == "replica" ? run(client.replica())
                                       : run(client))
                << '\n'
                << std::flush;
    } catch (const banyan::Error& error) {
      std::cout << "error " << error.what() << '\n' << std::flush;
    }
  }
}

struct Counts {
  std::atomic<long> reads{0}, read_errors{0}, writes{0}, unrun{0}, perhaps_run{0}, slowest_ms{0};
  std::atomic<long> ran_twice{0};
};

void note_time(Counts& counts, Clock::time_point begun) {
  const long ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - begun).count();
  long slowest = counts.slowest_ms;
  while (ms > slowest && !counts.slowest_ms.compare_exchange_weak(slowest, ms)) continue;
}

void work(banyan::Client& client, int number, Clock::time_point end, Counts& counts) {
  const std::string counter = "counter:" + std::to_string(number);
  long sure = 0, unsure = 0;
  for (int i = 0; Clock::now() < end; ++i) {
    const auto begun = Clock::now();
    const auto read = client.results().get("key:" + std::to_string(i % 100));
    note_time(counts, begun);
    ++(read ? counts.reads : counts.read_errors);
    if (!read) std::cerr << "read: " << read.error().what() << "\n";
    if (const auto count = client.results().incr(counter)) {
      ++sure;
    } else if (count.error().may_have_run()) {
      ++unsure;
    } else {
      ++counts.unrun;
    }
  }
  counts.writes += sure;
  counts.perhaps_run += unsure;
  const long total = std::stol(client.get(counter).value_or("0"));
  if (total > sure + unsure) ++counts.ran_twice;  // less: a failover may lose writes
}

void load(banyan::Client& client, double seconds, int threads) {
  Counts counts;
  const auto end = Clock::now() + std::chrono::milliseconds(static_cast<long>(seconds * 1000));
  std::vector<std::thread> all;
  for (int i = 0; i < threads; ++i) all.emplace_back([&, i] { work(client, i, end, counts); });
  for (std::thread& thread : all) thread.join();
  std::cout << "{\"reads\": " << counts.reads << ", \"read_errors\": " << counts.read_errors
            << ", \"writes\": " << counts.writes << ", \"unrun\": " << counts.unrun
            << ", \"perhaps_run\": " << counts.perhaps_run
            << ", \"ran_twice\": " << counts.ran_twice << ", \"slowest_ms\": " << counts.slowest_ms
            << "}" << '\n'
            << std::flush;
}

banyan::Options make_options(const std::string& servers) {
  if (servers.rfind("ring:", 0) != 0) return banyan::Options(servers);
  std::istringstream in(servers.substr(5));
  std::string part;
  std::getline(in, part, ',');
  const std::vector<std::string> names = {"ketama", "modula", "jedis", "rendezvous", "codis"};
  std::size_t places = 0;
  while (places < names.size() && names[places] != part) ++places;
  banyan::Ring ring(static_cast<banyan::Places>(places));
  while (std::getline(in, part, ',')) {
    const std::size_t star = part.find('*');
    ring.server(part.substr(0, star), std::stoi(part.substr(star + 1)));
  }
  return ring;
}

}  // namespace

int main(int argc, char** argv) {
  std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() < 2) return 2;
  try {
    banyan::Options options = make_options(words[0]);
    options.timeout(std::chrono::seconds(20));
    std::size_t at = 1;
    if (words[at] == "--authority" && words.size() > at + 2) {
      options.tls_without_name(words[at + 1]);
      at += 2;
    }
    if (words[at] == "--zone" && words.size() > at + 2) {
      const std::size_t colon = words[at + 1].find(':');
      options.zone(words[at + 1].substr(0, colon),
                   std::chrono::milliseconds(std::stoi(words[at + 1].substr(colon + 1))));
      at += 2;
    }
    if (words[at] == "--own-writes") {
      options.own_writes(true);
      ++at;
    }
    if (words[at] == "--quorum-of" && words.size() > at + 2) {
      options.durability(banyan::Durability::quorum, std::chrono::milliseconds(700),
                         std::stoi(words[at + 1]));
      at += 2;
    }
    if (words[at] == "--timeout" && words.size() > at + 2) {
      options.timeout(std::chrono::milliseconds(std::stoi(words[at + 1])));
      at += 2;
    }
    if (words[at] == "scenario")
      scenarios::run(words.at(at + 1),
                     options.timeout(std::chrono::minutes(1), std::chrono::minutes(1)));
    banyan::Client client(options);
    if (words[at] == "ask") ask(client);
    if (words[at] == "load") load(client, std::stod(words.at(at + 1)), std::stoi(words.at(at + 2)));
  } catch (const std::exception& error) {
    std::cout << "error " << error.what() << '\n' << std::flush;
    return 1;
  }
  return 0;
}
