// Rules: how commands run on an active site, so that their effects can be merged.
//
// What they do Each command runs through the form that its type gives it (types/). Expired
//              data are only hidden, except from a command that may create or delete them. The log
//              shows where a lifetime begins or ends (lifetime_log.h).
// Threads      Any worker may run commands. For the other calls, it must be alone on the node.
#pragma once

#include <functional>

#include "commands/call.h"
#include "commands/registry.h"
#include "protocols/active/lifetime_log.h"

namespace banyan::active {

inline constexpr unsigned kSitesMax = 8;

class Rules final : public commands::SiteRules {
 public:
  // `locking` is called, on any worker, for a SET NX with an expiry time, which may be a lock.
  Rules(const commands::Registry& registry, std::function<void(Bytes key)> locking);

  // Returns true if this site is the home of the key. Any worker calls it.
  std::function<bool(Bytes key)> is_at_home;
  std::vector<values::Type> types_without_rules;

  void set_site_number(unsigned number);
  // Call this if another site may have the same number. Until the number is set again, the sequence
  // numbers of new entries are large, and also depend on the name of this site.
  void add_name_to_ids(Bytes name);
  LifetimeLog& lifetimes() { return lifetimes_; }
  // Commands of this session run unchanged, and are not logged.
  void set_unlogged(const commands::Session& session) { unlogged_ = &session; }
  // While this is not null, what those commands would log is appended to it.
  void capture(std::string* logged) { captured_ = logged; }

  Result<> run(commands::Call& call, std::size_t id) const override;
  void before_expiry(commands::Context& context, unsigned database, const store::Entry& entry,
                     std::optional<Bytes> field) const override {
    lifetimes_.before_expiry(context, database, entry, field);
  }

  // For the forms.
  using Form = Result<> (*)(commands::Call&, const Rules&);
  // These refuse a client's write if the key needs a home here (types/without_rules.cc).
  Result<> check_home(const commands::Call& call, Bytes key, Bytes what) const;
  Result<> check_copied_value(commands::Call& call) const;
  const std::function<void(Bytes key)> on_lock;
  // The sequence number of a new entry leaves this remainder when it is divided by the step.
  std::uint64_t sequence_remainder = 0, sequence_step = kSitesMax;

 private:
  Result<> run_unlogged(commands::Call& call, Form form) const;

  std::vector<Form> forms_;  // by command id; null if it is logged as on any primary
  std::vector<LifetimeLog::Traits> traits_;  // by command id
  LifetimeLog lifetimes_;
  const commands::Session* unlogged_ = nullptr;
  std::string* captured_ = nullptr;
};

// Runs the handler, and returns true if it has changed any data.
Result<bool> changes(commands::Call& call);
Result<> write_whole(commands::Call& call, const Rules& rules);    // logs the values of the keys
Result<> write_at_home(commands::Call& call, const Rules& rules);  // for writes without a rule

}  // namespace banyan::active
