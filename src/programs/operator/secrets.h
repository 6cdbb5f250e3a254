// The Secrets of a resource.
//
// Vocabulary   The *users' Secret* has a key for each user, and `password` for the user default.
//              The *internal Secret* is mounted in the pods. It has the internal password, the ACL
//              files, the authorities that the pods trust, and the hashes that are *retired*: gone
//              from the users' Secret, but accepted until their grace time is over.
// Invariants   The internal Secret is written before any server hears of a password, so a pod that
//              starts meanwhile accepts it too. The operator changes only Secrets that it has made.
// Threads      None.
// Failure      The error names the Secret and its key, and never a password.
#pragma once

#include "base/env.h"
#include "deploy/accounts.h"
#include "programs/operator/inventory.h"
#include "programs/operator/record.h"

namespace banyan::kubernetes {

class Secrets {
 public:
  // Nothing is written for a resource that `is_paused`.
  Secrets(Env& env, const Api& api, const Owner& owner, const Log& log, bool is_paused)
      : env_(env), api_(api), owner_(owner), log_(log), is_paused_(is_paused) {}

  // Reads the two Secrets that belong to the operator.
  Result<> read();
  Record& record() { return record_; }  // begin() and advance() write it

  // Reads the Secrets of the resource, and generates the passwords that are missing. If a Secret
  // is unusable and `may_fall_back` is set, the pods keep what they have.
  Result<Goal> read_goal(Resource resource, bool may_fall_back);
  // These use the passwords of the last read_goal().
  Result<> begin(const Goal& goal, int servers);
  const deploy::HashesByUser& hashes() const { return hashes_; }

  Result<> keep_record();  // after a change of record()
  // Returns whether the record has changed.
  Result<bool> advance(const Goal& goal);

 private:
  Result<deploy::HashesByUser> read_users(const deploy::Description& description);
  Result<std::string> read_authority(const std::string& name) const;
  // Returns whether anything had to be written.
  Result<bool> keep_own(Object& present, const std::string& name, const Texts& texts);
  Result<Object> write(const Object& present, const std::string& name,
                       const json::Fragment& metadata, const Texts& plain) const;

  Env& env_;
  const Api& api_;
  const Owner& owner_;
  const Log& log_;
  const bool is_paused_;
  Object internal_secret_, record_secret_;
  Texts internal_;  // as it is to be
  Record record_;
  deploy::HashesByUser hashes_;
};

// Returns the decoded keys of a Secret.
Texts texts_in(const Object& secret);

}  // namespace banyan::kubernetes
