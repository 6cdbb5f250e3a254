// The handlers of those subcommands of ACL that change nothing.
//
// Threads   The client's worker, inside the gate.
#pragma once

#include "commands/call.h"

namespace banyan::node {

Result<> acl_cat(commands::Call& call);
Result<> acl_dryrun(commands::Call& call);
Result<> acl_genpass(commands::Call& call);
Result<> acl_getrole(commands::Call& call);
Result<> acl_getuser(commands::Call& call);
Result<> acl_help(commands::Call& call);
Result<> acl_list(commands::Call& call);
Result<> acl_log(commands::Call& call);
Result<> acl_roles(commands::Call& call);
Result<> acl_users(commands::Call& call);
Result<> acl_whoami(commands::Call& call);

// The error of a subcommand that accepts fewer words than its arity allows.
std::unexpected<Error> too_many_for_acl(const commands::Call& call);

}  // namespace banyan::node
