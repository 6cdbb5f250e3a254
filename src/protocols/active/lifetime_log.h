// LifetimeLog: what a site logs where the lifetime of a key or field begins or ends (expiry.h).
// The rules are under "Expiry" in docs/internals/protocols/active-sites.md.
//
// Threads      Any worker may run commands. To change `horizon`, it must be alone on the node.
#pragma once

#include <functional>

#include "commands/call.h"
#include "protocols/active/expiry.h"

namespace banyan::active {

std::size_t find_word(const commands::Call& call, Bytes word, std::size_t from = 2);  // or 0

class LifetimeLog {
 public:
  struct Horizon {
    UnixMs final_before = 0;     // data with an earlier deadline cannot be renewed any more
    bool may_lack_keys = false;  // this site may have deleted data that another one has renewed
    std::function<bool()> has_parked = [] { return false; };  // the journal may hold parked data
    // False if an expiry that is not final must be shared. If it is empty, all must be.
    std::function<bool(const commands::Context&, unsigned database, Bytes key, bool is_field)>
        parks{};
  };
  Horizon horizon;

  struct Traits {
    bool writes = false, sets_string = false, may_create = false, may_delete = false;
    static Traits of(const commands::CommandSpec& spec);
  };
  // Exists while a write command runs.
  class Scope {
   public:
    Scope(const LifetimeLog& log, commands::Call& call, Traits traits);
    Scope(const Scope&) = delete;
    ~Scope();
    void end();  // the command has succeeded, and has given its effects

   private:
    void log_deletion();
    void share_expiries();

    const LifetimeLog& log_;
    commands::Call& call_;
    const bool may_delete_, may_be_parked_;
    Beginning beginning_ = Beginning::none;
    std::vector<Bytes> missing_;  // the keys that the command has found missing
  };
  // `entry` is an empty hash if its last field has expired.
  void before_expiry(commands::Context& context, unsigned database, const store::Entry& entry,
                     std::optional<Bytes> field) const;
};

}  // namespace banyan::active
