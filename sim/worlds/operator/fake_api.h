// FakeApi: as much of an API server of Kubernetes as the operator needs, for one resource in the
// namespace "space". It ignores selectors.
//
// Vocabulary   A pod or a claim that is deleted stays, with a deletionTimestamp, until erase().
// Threads      None.
#pragma once

#include "programs/operator/api.h"

namespace banyan::sim {

// A JSON merge patch.
void merge_into(kubernetes::Object& into, const kubernetes::Object& patch);
void merge_into(kubernetes::Object& into, Bytes key, json::Members members);

class FakeApi {
 public:
  using Object = kubernetes::Object;
  using Objects = std::map<std::string, Object>;  // by name

  HttpResponse answer(const HttpRequest& request);

  const Objects& all(const kubernetes::Kind& kind) { return objects_[std::string(kind.plural)]; }
  const Object* find(const kubernetes::Kind& kind, const std::string& name);
  // Writes the object, unless it is stored already.
  Object write(Bytes plural, Object object);
  void change(const kubernetes::Kind& kind, const std::string& name, Bytes key,
              json::Members members);
  void remove(Bytes plural, const std::string& name);
  void erase(Bytes plural, const std::string& name);
  // Deletes the objects whose owner is gone.
  void collect_garbage();

  // Called after each change, as a watch would be.
  std::function<void(Bytes plural, const std::string& name)> on_change = [](Bytes,
                                                                            const std::string&) {};

 private:
  HttpResponse apply(Bytes plural, Object body);
  void orphan_dependents_of(const std::string& uid);

  std::map<std::string, Objects, std::less<>> objects_;  // by plural
  int last_number_ = 0;
};

}  // namespace banyan::sim
