// FunctionLibraries: what FUNCTION LOAD has brought: the texts, and the functions in them. They
// run in CompiledFunctions.
//
// Vocabulary   A *stored* library comes from a file or from another node, so some server has
//              accepted it before. If its code fails here, it is *disabled*: it has no functions,
//              but it is listed, saved and replicated until a client replaces or deletes it.
// Invariants   A function's name is that of one library only; it is found in any case.
// Threads      Changed alone on the node; read inside the gate.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "scripts/source.h"

namespace banyan::scripts {

struct Library {
  std::string name;
  std::string text;
  std::vector<Function> functions;
  std::string failure = {};  // why it is disabled

  bool is_disabled() const { return functions.empty(); }
  // A sentence for the log and for errors, if it is disabled.
  std::string warning() const;
};

class FunctionLibraries {
 public:
  using Libraries = std::map<std::string, std::shared_ptr<const Library>, std::less<>>;

  // All or none. Without `replaces` a library of this name must not be there.
  Result<> add(std::vector<Library> libraries, bool replaces);
  bool remove(Bytes name);
  void clear();
  void replace_by(const FunctionLibraries& other);

  const Libraries& all() const { return libraries_; }
  // Of a function, whose name is in lower case; null when there is none.
  const Library* owner_of(const std::string& function) const;
  std::size_t function_count() const { return owners_.size(); }
  // Changes with every change.
  std::uint64_t generation() const { return generation_; }

 private:
  Libraries libraries_;
  std::map<std::string, std::string> owners_;  // function, in lower case → library
  std::uint64_t generation_ = 0;
};

// It is disabled if `functions` is an error.
Library make_library(std::string name, Bytes text, Result<std::vector<Function>> functions);
// Of a stored library, apart from any worker: only to see what is in it.
Result<Library> read_library_alone(Bytes text);

}  // namespace banyan::scripts
