// Property: any payload of FUNCTION RESTORE gives an error, or libraries that are whole: each has a
// name and functions of its own, each function can be called and gives one reply, and what is
// dumped of them is restored as the same. (Not so if it takes too long, or if a library chooses by
// the address of a table what it registers.)
#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>
#include <thread>
#include <utility>

#include "base/check.h"
#include "data/persist/dump.h"
#include "resp/reply_parser.h"
#include "scripts/function_dump.h"
#include "scripts/function_libraries.h"
#include "scripts/interpreter.h"

namespace {

using namespace banyan;
using namespace banyan::scripts;

class Node final : private Host {
 public:
  // An error: FUNCTION RESTORE would answer with it.
  Result<FunctionLibraries> restore(Bytes payload) {
    ++number_;
    TRY(const std::vector<std::string> texts, parse_function_dump(payload));
    std::vector<Library> libraries;
    for (const std::string& text : texts) {
      TRY(LibrarySource source, read_library(text));
      TRY(auto functions, interpreter_.load_library(source.code));
      for (const Function& function : functions) call(function);
      libraries.push_back({source.name, text, std::move(functions)});
    }
    FunctionLibraries all;
    TRY_DO(all.add(std::move(libraries), false));
    return all;
  }

  // Since the last question, because it took too long.
  bool has_ended_one() { return std::exchange(has_ended_one_, false); }

 private:
  void call(const Function& function) {
    resp::Output output;
    resp::ReplyWriter reply(output, resp::Protocol::resp3);
    (void)interpreter_.run({.reference = function.reference,
                            .is_function = true,
                            .name = function.name,
                            .keys = {},
                            .arguments = {}},
                           reply);
    interpreter_.forget(function.reference);
    resp::ReplyParser parser({.depth_max = 10'000, .line_max = kBytesMax});
    std::vector<resp::Value> values;
    CHECK(parser.feed(output.text(), values) && values.size() == 1 && parser.is_idle());
  }

  Result<> run_command(std::span<const Bytes>, resp::Protocol, resp::Output& reply) override {
    reply.append("+OK\r\n");
    return {};
  }
  Result<bool> may_run(std::span<const Bytes>) override { return true; }
  void log(LogLevel, Bytes) override {}
  void set_logging(bool) override {}
  double seconds() const override { return 0; }
  Result<> on_interrupt() override {
    if (overdue_ != number_) return {};
    has_ended_one_ = true;
    return fail("this takes too long");
  }

  // Loops without end are ended, as in a server.
  void watch(const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      const std::uint64_t before = number_;
      std::this_thread::sleep_for(std::chrono::milliseconds(500));
      overdue_ = before;
      if (number_ == before) interpreter_.interrupt();
    }
  }

  static constexpr std::size_t kBytesMax = 64UL * 1024 * 1024;
  Interpreter interpreter_{*this, kBytesMax};
  std::atomic<std::uint64_t> number_ = 0, overdue_ = 0;  // of what is restored
  bool has_ended_one_ = false;
  std::jthread watch_{[this](const std::stop_token& stop) { watch(stop); }};
};

std::string dump(const FunctionLibraries& libraries) {
  std::string payload;
  for (const auto& [name, library] : libraries.all()) append_function(payload, library->text);
  persist::end_dump(payload);
  return payload;
}

void check(Node& node, Bytes payload) {
  const auto restored = node.restore(payload);
  if (!restored) {
    CHECK(restored.error().reply_line().find_first_of("\r\n") == std::string::npos);
    return;
  }
  std::size_t functions = 0;
  for (const auto& [name, library] : restored->all()) {
    CHECK(is_valid_name(name) && library->name == name && !library->functions.empty());
    functions += library->functions.size();
  }
  CHECK(functions == restored->function_count());
  const std::string dumped = dump(*restored);
  const auto again = node.restore(dumped);
  CHECK(node.has_ended_one() || (again && dump(*again) == dumped));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static Node node;
  std::string payload(reinterpret_cast<const char*>(data), size);
  check(node, payload);
  persist::end_dump(payload);  // most inputs are spared finding the checksum
  check(node, payload);
  return 0;
}
