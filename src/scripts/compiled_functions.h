// CompiledFunctions: the interpreter in which all workers of a node run functions. There is only
// one, because the local variables of a library persist from call to call.
//
// Invariants   A library is compiled before the first call of one of its functions. It keeps its
//              variables until it is replaced or deleted.
// Threads      Requires exclusive access to the node, except for the methods that LazyInterpreter
//              allows on any thread.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "scripts/function_libraries.h"
#include "scripts/interpreter.h"

namespace banyan::scripts {

class CompiledFunctions {
 public:
  LazyInterpreter& interpreter() { return interpreter_; }

  // Frees the compiled libraries that are no longer in `libraries`.
  void forget_old(Host& host, const FunctionLibraries& libraries);
  // Returns the functions in the order of the library's own list, or null if it is not compiled.
  const std::vector<Function>* find(const std::shared_ptr<const Library>& library) const;
  // Runs the library's code, which registers its functions.
  Result<> compile(Host& host, const std::shared_ptr<const Library>& library);

 private:
  static constexpr unsigned kRandomSequence = ~0U;  // differs from that of every worker

  LazyInterpreter interpreter_{kRandomSequence};
  std::map<std::shared_ptr<const Library>, std::vector<Function>> compiled_;
  std::uint64_t generation_ = 0;  // the generation of FunctionLibraries that was last seen
};

}  // namespace banyan::scripts
