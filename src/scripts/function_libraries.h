// FunctionLibraries: the libraries that FUNCTION LOAD has loaded, with their code and the functions
// that they register. The functions run in CompiledFunctions.
//
// Vocabulary   A *stored* library comes from a file or from another node, so some server has
//              accepted it before. If its code fails here, it is *disabled*: it has no functions,
//              but it is listed, saved and replicated until a client replaces or deletes it.
// Invariants   A function name belongs to only one library. Lookups ignore case.
// Threads      Changes require exclusive access to the node. Readers must be inside the gate.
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
  // Returns whether the code names a function whose results differ between LuaJIT and Lua 5.1.
  bool may_differ_in_luajit() const;
  // Returns the message about a disabled library, for the log and for errors.
  std::string warning() const;
};

class FunctionLibraries {
 public:
  using Libraries = std::map<std::string, std::shared_ptr<const Library>, std::less<>>;

  // Adds either all libraries or none. Unless `replaces` is set, none of them may exist yet.
  Result<> add(std::vector<Library> libraries, bool replaces);
  bool remove(Bytes name);
  void clear();
  void replace_by(const FunctionLibraries& other);

  const Libraries& all() const { return libraries_; }
  // Returns the library of a function, whose name is given in lower case, or null if there is none.
  const Library* owner_of(const std::string& function) const;
  std::size_t function_count() const { return owners_.size(); }
  // Increases whenever the set of libraries changes.
  std::uint64_t generation() const { return generation_; }

 private:
  Libraries libraries_;
  std::map<std::string, std::string> owners_;  // function, in lower case → library
  std::uint64_t generation_ = 0;
};

// The library is disabled if `functions` is an error.
Library make_library(std::string name, Bytes text, Result<std::vector<Function>> functions);
// Loads a stored library in a temporary interpreter, only to find out which functions it has.
Result<Library> read_library_alone(Bytes text);

}  // namespace banyan::scripts
