// Answers: what the API server has answered for one resource, as long as that is known to hold.
// Passes therefore read as if each began anew, but a resource at rest causes no request.
//
// Watches only discard answers. A store that they kept current could lack the operator's own last
// write, so that a pod might be deleted because of an outdated copy. It would also hold every
// Secret of the cluster.
//
// Vocabulary   A *subject* is what an answer depends on: one object, or all objects of a kind.
// Invariants   An answer is dropped when its subject changes, and is not stored if the subject may
//              have changed while the request was under way.
// Threads      Any.
#pragma once

#include <map>
#include <mutex>

#include "base/http_client.h"

namespace banyan::kubernetes {

class Answers {
 public:
  struct Subject {
    std::string plural;
    std::string name = {};  // empty: all objects
  };
  using Clock = std::function<Instant()>;
  // Whether forget() is called for each change of an object of this kind.
  using IsWatched = std::function<bool(Bytes plural)>;

  Answers(Clock now, IsWatched is_watched)
      : now_(std::move(now)), is_watched_(std::move(is_watched)) {}

  bool is_watched(Bytes plural) const { return is_watched_(plural); }
  std::optional<HttpResponse> find(const std::string& request);
  // The version is taken before a request, and passed to store() after it.
  std::uint64_t version_of(const std::string& plural);
  void store(std::string request, Subject subject, std::uint64_t version, Duration lifetime,
             HttpResponse response);
  // Returns whether there was an answer that depended on the subject.
  bool forget(const Subject& changed);

 private:
  struct Entry {
    Subject subject;
    Instant end;
    HttpResponse response;
  };

  const Clock now_;
  const IsWatched is_watched_;
  std::mutex mutex_;
  std::map<std::string, Entry> entries_;  // by request
  std::map<std::string, std::uint64_t> versions_;
};

}  // namespace banyan::kubernetes
