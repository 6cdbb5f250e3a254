// CompiledFunctions: the interpreter in which all workers of a node run functions. There is only
// one, because the local variables of a library live on from call to call.
//
// Invariants   A library is compiled before the first call of one of its functions. It keeps its
//              variables until it is replaced or deleted.
// Threads      Alone on the node, but for what LazyInterpreter allows to any thread.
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

  // Frees the libraries that are no longer among these.
  void forget_old(Host& host, const FunctionLibraries& libraries);
  // In the order of the library's own list. Null if it has not been compiled.
  const std::vector<Function>* find(const std::shared_ptr<const Library>& library) const;
  // Runs the text of the library.
  Result<> compile(Host& host, const std::shared_ptr<const Library>& library);

 private:
  static constexpr unsigned kRandomSequence = ~0U;  // that of no worker

  LazyInterpreter interpreter_{kRandomSequence};
  std::map<std::shared_ptr<const Library>, std::vector<Function>> compiled_;
  std::uint64_t generation_ = 0;  // of the libraries
};

}  // namespace banyan::scripts
