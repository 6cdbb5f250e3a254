// Collects the results of several operations that run at the same time.
//
// Threads   None.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace banyan {

// Returns `count` callbacks, each of which must be called once. The last call passes the results of
// all to `done`, in the order of the callbacks. If `count` is 0, `done` is called at once.
template <class T>
std::vector<std::move_only_function<void(T)>> gather(
    std::size_t count, std::move_only_function<void(std::vector<T>)> done) {
  struct Gathered {
    std::vector<T> results;
    std::size_t missing;
    std::move_only_function<void(std::vector<T>)> done;
  };
  if (count == 0) done({});
  const auto all = std::make_shared<Gathered>(std::vector<T>(count), count, std::move(done));
  std::vector<std::move_only_function<void(T)>> callbacks;
  callbacks.reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    callbacks.emplace_back([all, i](T result) {
      all->results[i] = std::move(result);
      if (--all->missing == 0) all->done(std::move(all->results));
    });
  return callbacks;
}

}  // namespace banyan
