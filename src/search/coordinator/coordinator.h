// Coordinator: carries out one search command, or one query over the labels of time series, on all
// shards of a deployment. It is a core without I/O.
// The nodes of a cluster and the proxy each have a driver for it.
//
// How it works  The coordinator works in *rounds*, in which it sends one request to each of some
//               shards and waits for all their replies.
//               For a query, it asks for the slots that are still missing, and each shard says for
//               which of them it answers. A part that repeats a slot is discarded as a whole. The
//               rounds go on until every slot has been answered.
//               Each part also names the definition that it was made with. If these differ, or if
//               the command changes a definition, the coordinator reads the catalogs of all shards,
//               merges them, and sends each shard what it lacks. A shard that has missed a
//               definition therefore receives it from the first query that needs it.
//               A change goes first to the *arbiter*, which is the shard with the lowest name. The
//               arbiter refuses it if another change of the same name has arrived since the
//               catalogs were read, and the coordinator then begins again.
// Invariants    An answer consists of parts that cover each slot exactly once, and that were all
//               made with the same definition. A change is reported as done only after every shard
//               has merged it.
// Threads       None.
// Failure       If that is not reached by the deadline, the answer is an error that begins with
//               TRYAGAIN, or with UNCERTAIN if some shards may have made a change.
#pragma once

#include <functional>

#include "resp/value.h"
#include "search/coordinator/series_merge.h"
#include "search/requests/cursors.h"
#include "search/requests/parts.h"
#include "search/schema/changes.h"

namespace banyan::search {

// The shards as the driver knows them at the beginning of a round.
struct Layout {
  struct Shard {
    std::string name;  // for error messages
    // The slots that it may own. The nodes of a cluster know their own, and can be asked for all.
    Slots slots = ~Slots();
  };
  std::uint32_t slot_count = 0;   // see Scope
  std::uint64_t map_version = 0;  // see Scope
  std::vector<Shard> shards = {};
};

// Returns an error if the client may not use all keys of this index, or with `deletes` delete them.
using Permit = std::function<Result<>(const Definition& definition, bool deletes)>;
// Applies that to all indexes that a change creates, alters or drops.
Result<> check_change(const Permit& permit, const Catalog& catalog, const Change& change);
// The same for the index whose synonyms a command lists.
Result<> check_listing(const Permit& permit, const Catalog& catalog, std::span<const Bytes> words);

class Coordinator {
 public:
  struct Settings {
    Duration timeout{};  // unless the command has its own; 0 means that there is none
    Account account = {};
    Permit permit = {};
    Defaults defaults = {};
    // These two are for queries over the labels of time series.
    KeyPermit key_permit = {};
    resp::Protocol protocol = resp::Protocol::resp2;
  };
  struct Ask {
    std::size_t shard;  // its position in the layout
    Words words;
  };
  // The driver calls begin_round() at once or after kPause, work() in a later turn of its loop, or
  // write_answer().
  enum class Next : std::uint8_t { round, round_after_pause, work, answer };
  static constexpr Duration kPause = 20ms;

  Coordinator(Words command, Settings settings, Instant now, UnixMs unix_now);

  Next first_step() const { return error_ ? Next::answer : Next::round; }
  std::vector<Ask> begin_round(Layout layout);
  // How long the driver waits for the replies of this round.
  Duration patience(Instant now) const;
  // Must be called once for each ask. An error means that the shard was not reached.
  void on_reply(std::size_t shard, const Result<resp::Value>& reply);
  Next end_round(Instant now);
  Next work(Instant now);
  // Takes the place of a round. `error` begins with TRYAGAIN.
  Next give_up(Bytes error);
  void write_answer(resp::ReplyWriter& reply, Cursors& cursors, Bytes user, Instant now);

 private:
  enum class Command : std::uint8_t { series, query, info, list, change };
  enum class Phase : std::uint8_t { gathering, comparing, deciding, merging };

  Words ask_for_part(const Layout::Shard& shard) const;
  Words ask_to_merge(const Catalog& entries, Bytes base) const;
  std::size_t arbiter() const;
  Result<> take(std::size_t shard, const resp::Value& reply);
  Result<Next> end_gathering(Instant now);
  Result<> decode_catalogs();
  Result<Next> end_comparing();
  Result<Next> combine();
  Result<bool> run_pipeline();
  Result<Next> retry(Instant now, Bytes what);
  void begin_gathering();
  Next settle(Result<Next> next);

  const Words words_;
  const Settings settings_;
  const UnixMs unix_now_;
  const Instant began_;
  Holding holding_{settings_.account};
  Command command_ = Command::change;
  Phase phase_ = Phase::comparing;
  Duration timeout_;
  Instant deadline_, last_retry_;
  Layout layout_;
  std::string obstacle_;  // why the last shard that failed has not answered
  bool is_round_whole_ = false;

  Slots missing_;
  std::deque<Part> parts_;
  std::size_t part_bytes_ = 0;
  std::size_t comparisons_ = 0;

  Catalog catalog_;                    // merged from all shards
  std::vector<Catalog> of_shards_;     // by position in the layout
  std::vector<std::string> compared_;  // the names of these shards
  std::vector<std::string> encoded_;   // their catalogs, until they are decoded
  std::size_t unread_items_ = 0;       // of the lists of words, which the command does not concern
  std::optional<Change> change_;
  std::string base_;  // the encoded catalog on which it was planned, until the arbiter accepts it
  bool may_have_changed_ = false, have_differed_ = false;

  Request request_;
  std::optional<Pipeline> pipeline_;
  std::unique_ptr<SeriesMerge> series_;
  std::size_t pushed_bytes_ = 0;  // of the rows of the first part
  std::uint64_t total_ = 0;
  std::vector<tree::Tree> profiles_;
  Figures figures_;
  std::optional<Error> error_;
};

}  // namespace banyan::search
