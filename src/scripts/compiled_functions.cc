#include "scripts/compiled_functions.h"

#include <fmt/core.h>
#include <algorithm>
#include <utility>

namespace banyan::scripts {

void CompiledFunctions::forget_old(Host& host, const FunctionLibraries& libraries) {
  if (std::exchange(generation_, libraries.generation()) == libraries.generation()) return;
  const std::size_t count = std::erase_if(compiled_, [&](const auto& each) {
    const auto& [library, functions] = each;
    const auto current = libraries.all().find(library->name);
    if (current != libraries.all().end() && current->second == library) return false;
    for (const Function& function : functions)
      interpreter_.for_host(host).forget(function.reference);
    return true;
  });
  if (count > 0) interpreter_.for_host(host).collect();
}

const std::vector<Function>* CompiledFunctions::find(
    const std::shared_ptr<const Library>& library) const {
  const auto found = compiled_.find(library);
  return found == compiled_.end() ? nullptr : &found->second;
}

// The functions that a library registers can depend on memory usage and on addresses, which its
// code can read by converting tables to strings. They may therefore differ from those that it
// registered when it was first loaded.
Result<> CompiledFunctions::compile(Host& host, const std::shared_ptr<const Library>& library) {
  Interpreter& interpreter = interpreter_.for_host(host);
  TRY(auto functions,
      interpreter.load_library(Bytes(library->text).substr(library->text.find('\n'))));
  if (!std::ranges::equal(functions, library->functions, {}, &Function::name, &Function::name)) {
    for (const Function& function : functions) interpreter.forget(function.reference);
    return fail(fmt::format("Library '{}' registers other functions each time", library->name));
  }
  compiled_[library] = std::move(functions);
  return {};
}

}  // namespace banyan::scripts
