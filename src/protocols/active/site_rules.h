// Rules: how commands run on an active site, so that their effects can be merged.
//
// What they do A command that computes a value from other keys is logged as that value. A command
//              that removes the last member also logs DEL. A change of a list logs how long the
//              list was. Increments of reals are logged as increments. The ID of a stream entry
//              identifies its site, because its sequence number modulo eight is the site's number.
//              SWAPDB is refused. Expired data are only hidden, except from a command that may
//              create or delete them. A write that creates a key is marked (expiry.h).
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
  // `on_lock` is called, on any worker, for a SET NX with an expiry time, which may be a lock.
  Rules(const commands::Registry& registry, std::function<void(Bytes key)> on_lock);

  // A write command that has no rule is logged as the whole values of its keys.
  static bool has_rule(Bytes command) { return form_of(command).has_value(); }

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
                     std::optional<Bytes> field) const override;

 private:
  using Form = Result<> (*)(commands::Call&, const Rules&);
  static std::optional<Form> form_of(Bytes command);
  static Result<> set(commands::Call& call, const Rules& rules);
  static Result<> add_entry(commands::Call& call, const Rules& rules);
  Result<> run_unlogged(commands::Call& call, Form form) const;

  std::vector<Form> forms_;  // by command id; null if it is logged as on any primary
  std::function<void(Bytes)> on_lock_;
  std::vector<LifetimeLog::Traits> traits_;  // by command id
  LifetimeLog lifetimes_;
  // The sequence number of a new entry leaves this remainder when it is divided by the step.
  std::uint64_t sequence_remainder_ = 0, sequence_step_ = kSitesMax;
  const commands::Session* unlogged_ = nullptr;
  std::string* captured_ = nullptr;
};

}  // namespace banyan::active
