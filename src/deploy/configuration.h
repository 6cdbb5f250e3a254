// Turns a description into the configuration of each of its programs.
//
// Vocabulary   The *described file* of a member is what these functions return. The member's *own
//              file* is the one that it starts with and rewrites. It is made from the described
//              file, and also holds the member's *state*: which primary it follows, the voters, and
//              all that a Sentinel has learned. It keeps the settings that were made by hand.
// Invariants   No result contains a password, or names a primary. A member without state serves no
//              client until it has been joined to the others.
// Threads      None.
#pragma once

#include "base/files.h"
#include "deploy/members.h"

namespace banyan::deploy {

// The first line of each file that belongs to this deployment.
std::string heading_of(const Description& description);
std::string described_file(const Description& description, const std::vector<Member>& members,
                           const Member& member, const Paths& paths);

// To be called before a member starts. It changes nothing if the own file was made from this
// described file already, and refuses to replace a file that a person has written. It never makes
// the memory limit tighter, so a restart evicts no keys.
Result<> prepare_own_file(Files& files, const std::string& described_path,
                          const std::string& own_path);

// The URL by which a program finds the servers through these seeds: Sentinels if there are any, or
// else servers. It logs in to Sentinels as the internal user, and to servers as well unless
// it `passes_logins_on`, as a proxy does.
std::string url_of(const Description& description, const std::vector<std::string>& seeds,
                   const std::string& password_file, bool passes_logins_on);

// Options without their dashes, each with its values.
using Options = std::vector<std::vector<std::string>>;
// The proxy takes writes and reads at proxy_port, and prefers replicas at the port after it.
Options proxy_options(const Description& description, const std::string& host,
                      const std::string& url);
Options backup_options(const Description& description, const std::string& url);
Options store_options(const Store& store);
Options client_tls_options(const Description& description);

}  // namespace banyan::deploy
