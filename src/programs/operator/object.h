// Object: a JSON document of Kubernetes, as a tree.
//
// Vocabulary   A *path* names a value in it, as in "status.podIP".
// Threads      None; values and pure functions.
#pragma once

#include <map>

#include "base/time.h"
#include "json/reader.h"
#include "json/writer.h"

namespace banyan::kubernetes {

using Object = resp::Value;
using Texts = std::map<std::string, std::string, std::less<>>;

// Returns a null value if there is none. The second form is for a key with a dot in it.
const Object& at(const Object& object, Bytes path);
const Object& at(const Object& object, Bytes path, Bytes key);
inline const std::string& name_of(const Object& object) { return at(object, "metadata.name").text; }
inline const std::string& uid_of(const Object& object) { return at(object, "metadata.uid").text; }
inline bool is_deleted(const Object& object) {
  return !at(object, "metadata.deletionTimestamp").is_null();
}
// Whether its controller has acted on the last change of the object.
inline bool is_observed(const Object& object) {
  return at(object, "status.observedGeneration").integer >=
         at(object, "metadata.generation").integer;
}
const Object& condition_in(const Object& object, Bytes type);
inline bool has_condition(const Object& object, Bytes type) {
  return at(condition_in(object, type), "status").text == "True";
}

Texts texts_of(const Object& map);
json::Fragment fragment_of(const Object& value);
json::Fragment fragment_of(const Texts& texts);
json::Fragment fragment_of(const std::map<std::string, json::Fragment>& members);
Object object_of(Bytes own_json);

// Whether `present` has all that `wanted` says. It may have more keys, as the defaults of the API
// server are, except in a selector. An empty value equals an absent one, and two spellings of a
// quantity are equal.
bool covers(const Object& present, const Object& wanted);

// Returns the bytes of a quantity such as 10Gi or 1.5T, or 0 if it has another form.
double bytes_in(const Object& quantity);
double bytes_in(Bytes quantity);
// Later times give greater texts.
std::string timestamp_of(UnixMs time);

}  // namespace banyan::kubernetes
