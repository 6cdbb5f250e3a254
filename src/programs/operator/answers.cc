#include "programs/operator/answers.h"

namespace banyan::kubernetes {

std::optional<HttpResponse> Answers::find(const std::string& request) {
  const std::lock_guard lock(mutex_);
  std::erase_if(entries_, [now = now_()](const auto& each) { return each.second.end <= now; });
  const auto found = entries_.find(request);
  return found == entries_.end() ? std::nullopt : std::optional(found->second.response);
}

std::uint64_t Answers::version_of(const std::string& plural) {
  const std::lock_guard lock(mutex_);
  return versions_[plural];
}

void Answers::store(std::string request, Subject subject, std::uint64_t version, Duration lifetime,
                    HttpResponse response) {
  const std::lock_guard lock(mutex_);
  if (versions_[subject.plural] != version) return;
  response.headers.clear();
  entries_.insert_or_assign(std::move(request),
                            Entry{std::move(subject), now_() + lifetime, std::move(response)});
}

bool Answers::forget(const Subject& changed) {
  const std::lock_guard lock(mutex_);
  ++versions_[changed.plural];
  return std::erase_if(entries_, [&](const auto& each) {
           const Subject& its = each.second.subject;
           return its.plural == changed.plural &&
                  (its.name.empty() || changed.name.empty() || its.name == changed.name);
         }) > 0;
}

}  // namespace banyan::kubernetes
