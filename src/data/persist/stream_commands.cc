#include "data/persist/stream_commands.h"

#include <set>

#include "data/persist/value_elements.h"

namespace banyan::persist {
namespace {

using values::StreamGroup;
using values::StreamId;
using values::StreamIdText;
using values::StreamPending;
using values::StreamValue;

// XCLAIM, XNACK and XIDMPRECORD need their entry. A deleted entry that they name is therefore added
// as a *stand-in*, and deleted again.
class StreamRecipe {
 public:
  StreamRecipe(CommandWriter& out, const StreamValue& stream)
      : out_(out), stream_(stream), at_(out.notes<Place>()) {}

  bool write() {
    constexpr bool (StreamRecipe::* kStages[])() = {
        &StreamRecipe::find_deleted, &StreamRecipe::write_entries, &StreamRecipe::write_groups,
        &StreamRecipe::delete_stand_ins};
    for (; at_.stage < std::size(kStages); ++at_.stage)
      if (!(this->*kStages[at_.stage])()) return false;
    return true;
  }

 private:
  // It holds names and IDs, which are also valid in a reader of the stream.
  struct Place {
    std::size_t stage = 0;
    std::optional<std::string> group;  // that has been begun
    StreamId pending;                  // the next one of that group
    std::set<StreamId> to_add, added;  // stand-ins
  };

  // Calls begin(name, group), visit(name, group, pending) and end(name, group).
  template <class Begin, class Visit, class End>
  bool visit_groups(const Begin& begin, const Visit& visit, const End& end) {
    const StreamValue::Groups& groups = stream_.groups();
    for (auto each = at_.group ? groups.find(*at_.group) : groups.begin(); each != groups.end();
         ++each) {
      const auto& [name, group] = *each;
      if (!at_.group) {
        begin(name, group);
        at_.group = name;
        at_.pending = values::kStreamIdMin;
      }
      const auto& pending = group.pending();
      for (auto at = pending.lower_bound(at_.pending); !pending.is_end(at); at = pending.next(at)) {
        at_.pending = pending.at(at).id;
        if (out_.work_left() == 0) return false;
        visit(name, group, pending.at(at));
      }
      end(name, group);
      at_.group.reset();
    }
    return true;
  }

  // Calls visit(producer, record) for the records whose entry can exist.
  template <class Visit>
  void for_each_record(const Visit& visit) const {
    if (stream_.producers() == nullptr) return;
    for (const auto& [name, producer] : stream_.producers()->all())
      for (const values::StreamProducers::Record& record : producer.records)
        if (!record.id.is_zero() && record.id <= stream_.last_id()) visit(name, record);
  }

  bool find_deleted() {
    const auto look_for = [&](StreamId id) {
      constexpr std::size_t kWorkOfSearch = 256;
      out_.spend(kWorkOfSearch);
      if (!stream_.contains(id)) at_.to_add.insert(id);
    };
    const auto nothing = [](Bytes, const StreamGroup&) {};
    const auto visit = [&](Bytes, const StreamGroup&, const StreamPending& pending) {
      look_for(pending.id);
    };
    if (!visit_groups(nothing, visit, nothing)) return false;
    for_each_record([&](Bytes, const auto& record) { look_for(record.id); });
    return true;
  }

  void add_stand_ins(StreamId up_to) {
    while (!at_.to_add.empty() && *at_.to_add.begin() <= up_to) {
      out_.command("XADD", {StreamIdText(*at_.to_add.begin()).text(), "x", "y"});
      at_.added.insert(at_.added.end(), at_.to_add.extract(at_.to_add.begin()));
    }
  }

  bool write_blocks() {
    StreamId& next = out_.progress().next_id;
    const StreamValue::Blocks& blocks = stream_.blocks();
    for (auto at = blocks.lower_bound(next); !blocks.is_end(at); at = blocks.next(at)) {
      next = blocks.at(at).id;
      if (out_.work_left() == 0) return false;
      char id[values::kRawStreamIdBytes];
      values::write_raw_stream_id(id, next);
      out_.command("XADD", {"BLOCK", {id, sizeof id}, blocks.at(at).bytes()});
    }
    return true;
  }

  bool write_entries() {
    const auto add = [&](values::StreamEntry& entry) {
      add_stand_ins(entry.id);
      out_.begin("XADD", 1 + 2 * entry.pairs);
      out_.word(StreamIdText(entry.id).text());
      values::StreamEntry::Room room;
      for (std::uint64_t i = 0; i < entry.pairs; ++i) {
        const auto pair = entry.next_pair(room);
        out_.word(pair.field);
        out_.word(pair.value);
      }
    };
    const bool in_blocks = out_.takes_blocks() && at_.to_add.empty() && at_.added.empty();
    if (!(in_blocks ? write_blocks() : visit_stream(stream_, out_.progress(), add))) return false;
    add_stand_ins(values::kStreamIdMax);
    // A stream may be empty; no entry has the id 0-0.
    if (stream_.size() == 0 && at_.added.empty()) {
      const StreamId last = stream_.last_id().is_zero() ? StreamId{0, 1} : stream_.last_id();
      out_.command("XADD", {"MAXLEN", "0", StreamIdText(last).text(), "x", "y"});
    }
    // A group cannot have read more entries than the stream has ever had.
    if (!stream_.groups().empty() && stream_.entries_added() > stream_.size()) write_counters();
    return true;
  }

  void write_counters() {
    out_.command("XSETID", {StreamIdText(stream_.last_id()).text(), "ENTRIESADDED",
                            std::to_string(stream_.entries_added()), "MAXDELETEDID",
                            StreamIdText(stream_.max_deleted_id()).text()});
  }

  bool write_groups() {
    const auto create = [&](Bytes name, const StreamGroup& group) {
      out_.words({"XGROUP", "CREATE", out_.key(), name, StreamIdText(group.last_id).text(),
                  "ENTRIESREAD", std::to_string(group.entries_read)});
      for (const auto& [consumer, what] : group.consumers())
        out_.words({"XGROUP", "CREATECONSUMER", out_.key(), name, consumer});
    };
    const auto claim = [&](Bytes name, const StreamGroup& group, const StreamPending& entry) {
      if (group.is_released(entry)) return out_.spend(0);
      out_.command("XCLAIM", {name, entry.consumer->name, "0", StreamIdText(entry.id).text(),
                              "TIME", std::to_string(entry.delivered), "RETRYCOUNT",
                              std::to_string(entry.deliveries), "JUSTID", "FORCE"});
    };
    const auto release = [&](Bytes name, const StreamGroup& group) {
      for (const StreamId id : group.released_ids())
        out_.command("XNACK", {name, "FAIL", "IDS", "1", StreamIdText(id).text(), "RETRYCOUNT",
                               std::to_string(group.pending().find(id)->deliveries), "FORCE"});
    };
    if (!visit_groups(create, claim, release)) return false;
    write_producers();
    // XSETID cannot reset the highest deleted ID, which XDEL sets only if it finds the entry.
    if (!at_.added.empty() && stream_.max_deleted_id().is_zero())
      out_.command("XTRIM", {"MAXLEN", std::to_string(stream_.size())});
    return true;
  }

  void write_producers() {
    if (stream_.producers() == nullptr) return;
    const values::StreamProducers::Limits limits = stream_.producers()->limits();
    out_.command("XCFGSET", {"IDMP-DURATION", std::to_string(limits.seconds), "IDMP-MAXSIZE",
                             std::to_string(limits.size)});
    for_each_record([&](Bytes producer, const values::StreamProducers::Record& record) {
      out_.command("XIDMPRECORD", {producer, record.name, StreamIdText(record.id).text()});
    });
  }

  bool delete_stand_ins() {
    for (; !at_.added.empty(); at_.added.erase(at_.added.begin())) {
      if (out_.work_left() == 0) return false;
      out_.command("XDEL", {StreamIdText(*at_.added.begin()).text()});
    }
    write_counters();
    return true;
  }

  CommandWriter& out_;
  const StreamValue& stream_;
  Place& at_;
};

}  // namespace

bool write_stream_commands(CommandWriter& out, const StreamValue& stream) {
  return StreamRecipe(out, stream).write();
}

}  // namespace banyan::persist
