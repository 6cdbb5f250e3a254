#include "scripts/function_libraries.h"

#include <fmt/core.h>

#include "scripts/interpreter.h"

namespace banyan::scripts {

namespace {

// Names within one library may differ only in case. Each of them counts as a function, so the
// later ones get a key that is not in lower case, and which no call can therefore find.
std::string key_of_namesake(const Function& function) { return "NAMESAKE " + function.name; }

}  // namespace

bool Library::may_differ_in_luajit() const {
  constexpr Bytes kNames[] = {"cjson", "cmsgpack", "format", ".rep", ":rep", "math.log"};
  return std::ranges::any_of(kNames, [this](Bytes each) { return text.contains(each); });
}

std::string Library::warning() const {
  return fmt::format("Library '{}' is disabled until FUNCTION LOAD REPLACE corrects it: {}", name,
                     failure);
}

Result<> FunctionLibraries::add(std::vector<Library> libraries, bool replaces) {
  FunctionLibraries changed = *this;
  for (const Library& library : libraries)
    if (changed.remove(library.name) && !replaces)
      return fail(fmt::format("Library {} already exists", library.name));
  for (Library& library : libraries) {
    const auto added = std::make_shared<const Library>(std::move(library));
    if (!changed.libraries_.emplace(added->name, added).second)
      return fail(fmt::format("Library '{}' already exists", added->name));
    for (const auto& function : added->functions) {
      const auto [owner, is_new] = changed.owners_.emplace(lower(function.name), added->name);
      if (is_new) continue;
      if (owner->second != added->name)
        return fail(fmt::format("Function {} already exists", function.name));
      changed.owners_.emplace(key_of_namesake(function), added->name);
    }
  }
  changed.generation_ = generation_ + 1;
  *this = std::move(changed);
  return {};
}

bool FunctionLibraries::remove(Bytes name) {
  const auto found = libraries_.find(name);
  if (found == libraries_.end()) return false;
  for (const auto& function : found->second->functions) {
    owners_.erase(lower(function.name));
    owners_.erase(key_of_namesake(function));
  }
  libraries_.erase(found);
  ++generation_;
  return true;
}

void FunctionLibraries::clear() {
  libraries_.clear();
  owners_.clear();
  ++generation_;
}

void FunctionLibraries::replace_by(const FunctionLibraries& other) {
  const std::uint64_t generation = generation_;
  *this = other;
  generation_ = generation + 1;
}

const Library* FunctionLibraries::owner_of(const std::string& function) const {
  const auto owner = owners_.find(function);
  return owner == owners_.end() ? nullptr : libraries_.at(owner->second).get();
}

namespace {

// While a library registers its functions, it can use nothing of the host except the log.
class NoHost final : public Host {
 public:
  Result<> run_command(std::span<const Bytes>, resp::Protocol, resp::Output&) override {
    return fail("no command can run here");
  }
  Result<bool> may_run(std::span<const Bytes>) override { return false; }
  void log(LogLevel, Bytes) override {}
  void set_logging(bool) override {}
  double seconds() const override { return 0; }
  Result<> on_interrupt() override { return {}; }
};

}  // namespace

Library make_library(std::string name, Bytes text, Result<std::vector<Function>> functions) {
  Library library{.name = std::move(name), .text = std::string(text), .functions = {}};
  if (functions) {
    library.functions = *std::move(functions);
  } else {
    library.failure = functions.error().text();
  }
  return library;
}

Result<Library> read_library_alone(Bytes text) {
  TRY(LibrarySource source, read_library(text));
  NoHost host;
  Interpreter interpreter(host);
  auto functions = interpreter.load_library(source.code);
  return make_library(std::move(source.name), text, std::move(functions));
}

}  // namespace banyan::scripts
