// SharedLibrary: a library that few indexes need, and that is therefore loaded on demand. It is
// never unloaded.
//
// Threads   Any.
#pragma once

#include <dlfcn.h>

#include <string>

namespace banyan::search {

class SharedLibrary {
 public:
  // Some libraries append their version to the name of each function.
  explicit SharedLibrary(const std::string& file, std::string suffix = "")
      : handle_(::dlopen(file.c_str(), RTLD_NOW | RTLD_LOCAL)), suffix_(std::move(suffix)) {}

  // Returns false if the library or the function is missing.
  template <class Function>
  bool find(const char* name, Function*& function) const {
    void* const found = handle_ == nullptr ? nullptr : ::dlsym(handle_, (name + suffix_).c_str());
    function = reinterpret_cast<Function*>(found);
    return found != nullptr;
  }

 private:
  void* handle_;
  std::string suffix_;
};

}  // namespace banyan::search
