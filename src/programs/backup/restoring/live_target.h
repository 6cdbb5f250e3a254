// LiveTarget: writes the restored data into a running deployment, with RESTORE and FUNCTION LOAD.
//
// Invariants   Unless it is told to replace, it changes no key or library that exists. A dry run
//              changes nothing, and only counts those that exist.
// Threads      One thread, which must not be that of the main loop. The calls block.
// Failure      The first error of a server ends the restore. What was written until then stays.
#pragma once

#include "programs/backup/restoring/extraction.h"
#include "programs/backup/restoring/servers.h"

namespace banyan::backup {

class LiveTarget final : public Target {
 public:
  enum class Mode : std::uint8_t { keep, replace, dry_run };
  struct Existing {
    std::uint64_t count = 0;
    std::string examples{};
  };

  LiveTarget(Env& env, client::Deployment deployment, Mode mode)
      : servers_(env, std::move(deployment)),
        replaces_(mode == Mode::replace),
        is_dry_(mode == Mode::dry_run) {}

  Result<> add_key(unsigned database, const store::Entry& entry, UnixMs expiry) override;
  Result<> add_function(const std::string& name, Bytes code) override;
  Result<> finish() override;
  bool is_live() const override { return !is_dry_; }

  bool has_begun() const { return !is_dry_ && !sent_subjects_.empty(); }
  std::uint64_t keys_written() const { return keys_written_; }
  // The keys and libraries that were left as they are.
  const Existing& existing() const { return existing_; }

 private:
  Result<> send_batch();
  Result<> await_batch();

  Servers servers_;
  const bool replaces_, is_dry_;
  std::vector<Servers::Request> filling_;
  std::size_t filling_bytes_ = 0;
  // What each request is about, as "the key" or "the library" and its name.
  std::vector<std::pair<Bytes, std::string>> filling_subjects_, sent_subjects_;
  std::future<Result<Servers::Answers>> sent_;
  std::uint64_t keys_written_ = 0;
  Existing existing_;
};

}  // namespace banyan::backup
