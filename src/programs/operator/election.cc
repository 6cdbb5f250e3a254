#include "programs/operator/election.h"

namespace banyan::kubernetes {

// The resource version makes the write fail if another operator has been quicker.
Result<> Election::write(const json::Fragment& spec) {
  is_current_ = false;
  const json::Fragment metadata(json::object(
      {{"name", name_}, {"resourceVersion", at(lease_, "metadata.resourceVersion").text}}));
  std::string body = json::write_object({{"apiVersion", kLease.version},
                                         {"kind", kLease.name},
                                         {"metadata", metadata},
                                         {"spec", spec}});
  TRY(lease_, lease_.is_null() ? api_.create(kLease, std::move(body))
                               : api_.patch(kLease, name_, std::move(body)));
  is_current_ = true;
  return {};
}

Result<> Election::campaign(Instant now, UnixMs time) {
  if (!is_current_) {
    TRY(Object seen, api_.get(kLease, name_));
    const bool has_changed = at(seen, "spec") != at(lease_, "spec");
    lease_ = std::move(seen);
    // The holder of a Lease that somebody has deleted may still lead, so that does not free it.
    if (has_changed && !lease_.is_null())
      free_at_ = holds() || at(lease_, "spec.holderIdentity").text.empty() ? now : now + kLeaseFor;
  }
  if (!holds()) leads_until_ = {};
  if (now < free_at_) return {};
  std::string stamp = timestamp_of(time);
  stamp.insert(stamp.size() - 1, ".000000");
  TRY_DO(write(json::Fragment(
      json::object({{"holderIdentity", identity_},
                    {"leaseDurationSeconds", kLeaseFor / 1s},
                    {"acquireTime", holds() ? at(lease_, "spec.acquireTime").text : stamp},
                    {"renewTime", stamp}}))));
  leads_until_ = now + kLeadFor;
  return {};
}

Result<> Election::resign() {
  leads_until_ = {};
  return holds() ? write(json::Fragment(json::object({{"holderIdentity", ""}}))) : Result<>();
}

}  // namespace banyan::kubernetes
