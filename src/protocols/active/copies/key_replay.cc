#include "protocols/active/copies/replayed_key.h"

#include "commands/streams/stream_args.h"
#include "data/values/list.h"
#include "protocols/active/copies/renewed_key.h"
#include "protocols/active/document_edit.h"
#include "protocols/active/expiry.h"
#include "protocols/active/stream_history.h"
#include "resp/by_server.h"
#include "resp/request_writer.h"

namespace banyan::active {

namespace {

class KeyReplay {
 public:
  KeyReplay(unsigned database, Bytes name, ReplayedKey& key, Replayed& out)
      : database_(database), name_(name), key_(key), out_(out) {}

  bool run() {
    if (const auto renewal = find_lost_renewal(key_, entry(), data_.now()))
      return restore(*renewal);
    ends_by_ours_ = ends_by_our_deadline(key_, entry());
    if (!ends_by_ours_) drop_outlived_expiries(key_, entry(), data_.now());
    drop_expired_fields(key_, entry(), data_.now());
    const LostFields lost = find_lost_fields(key_, entry(), data_.now());
    loses_ours_ = lost.has_conflict || may_await_revival(key_, data_.now());
    if (!lost.commands.empty()) report_return();
    if (!choose_steps()) return false;
    if (!removal_ && steps_.empty()) return true;
    begin(removal_ ? *removal_ : steps_[0]);
    // An addition to a key that had expired by then makes a new key.
    if (!removal_ && steps_[0].edit().is_addition && has_expired({}, steps_[0]) &&
        key_.is_contested())
      expire({name_});
    const bool existed = entry() != nullptr;
    if (existed) their_deadline_ = entry()->expiry();
    const UnixMs deadline = their_deadline_.value_or(key_.deadline);
    const std::string theirs = key_.is_contested() && existed ? whole_commands(name_, entry()) : "";
    if (removal_) remove_key(*removal_);
    begin_stream();
    for (const Step& step : steps_)
      if (!(key_.is_folded ? run_folded_step(step) : run_step(step)))
        (step.is_ours ? loses_ours_ : loses_theirs_) = true;
    if (key_.is_contested()) end_stream();
    for (const auto& words : lost.commands) write(Command(words.begin(), words.end()));
    // What survives a removal keeps the deadline that the key had where it was added.
    if ((!existed || !key_.exists) && deadline != kNoExpiry)
      write({"PEXPIREAT", name_, std::to_string(deadline), "NX"});
    if (loses_ours_) out_.set_aside(database_, key_.value);
    if (loses_theirs_ && !theirs.empty()) out_.set_aside(database_, theirs);
    return true;
  }

 private:
  using Step = ReplayedKey::Step;
  using Id = values::StreamId;
  struct Parsed {
    explicit Parsed(const Step& step) : write(Writes(step.command).first()), edit(step.edit()) {}
    bool is_by_index() const {
      return edit.action == Action::list && !edit.is_addition && write.name != short_name("lrem");
    }
    Write write;
    Edit edit;
  };

  const store::Entry* entry() { return data_.find(database_, name_); }
  const values::StreamValue* stream() { return data_.find_stream(database_, name_); }
  // Their writes run again only because of our removal.
  void begin(const Step& step) { out_.origin = (step.is_ours ? step : *removal_).origin; }
  bool write(const Command& words) {
    const Write given{words, short_name(words[0])};
    end_if_missing(read_edit(given, given.keys().first));
    return out_.write(database_, words);
  }
  // Other sites may have hidden or parked the data that the copy lacks.
  void end_if_missing(const Edit& edit) {
    if (!edit.is_addition || edit.replaces) return;
    Lifetime created{name_};
    if (entry() != nullptr && edit.type == Type::hash && edit.action == Action::change)
      created.field = edit.cells[0].name;
    if (!created.deadline_in(entry()))
      out_.add_write(database_, created.expiry_command(data_.now()));
  }

  // ---- The whole key.

  // They have dropped a key that we have renewed. Our value returns, and their writes run on it.
  bool restore(const Step& renewal) {
    if ((key_.has_trimmed_rival || key_.untraced_until != 0) && entry() != nullptr) return false;
    // If a replay rewrote their whole list, applying it to ours would repeat the shared elements.
    if (std::ranges::any_of(key_.theirs, [](const Step& step) { return step.edit().whole != 0; }) &&
        std::ranges::any_of(key_.theirs,
                            [](const Step& step) { return step.edit().action == Action::list; }))
      return false;
    const std::string theirs = entry() != nullptr ? whole_commands(name_, entry()) : "";
    const UnixMs their_deadline = entry() != nullptr ? entry()->expiry() : kNoExpiry;
    report_return();
    steps_ = their_other_writes(key_);
    removal_ = renewal;
    key_.is_whole = true;
    out_.run_all(database_, key_.value, key_.our_time);
    if (!can_run_steps()) steps_.clear(), loses_theirs_ = true;
    begin_stream();
    for (const Step& step : steps_) loses_theirs_ = !run_step(step) || loses_theirs_;
    if (their_deadline != kNoExpiry)
      write({"PEXPIREAT", name_, std::to_string(their_deadline), "GT"});
    if (loses_theirs_ && !theirs.empty()) out_.set_aside(database_, theirs);
    return true;
  }

  // Traces do not say whether a client of theirs has deleted a part of the data that return.
  void report_return() {
    if (key_.has_trimmed_rival) data_.on_conflict({Conflict::Kind::uncertain, database_, name_});
  }

  // Takes the last removal of the key, and drops the steps before it.
  static std::optional<Step> take_removal(std::vector<Step>& steps) {
    std::ranges::stable_sort(steps, {}, &Step::dot);
    const auto last = std::ranges::find_if(
        steps.rbegin(), steps.rend(), [](const Step& each) { return each.edit().removes_key(); });
    const std::optional<Step> removal = last != steps.rend() ? std::optional(*last) : std::nullopt;
    steps.erase(steps.begin(), last.base());
    return removal;
  }

  bool choose_steps() {
    removal_ = take_removal(steps_);
    if (removal_ && key_.is_contested() && !is_applied(*removal_)) removal_.reset();
    if (removal_ && key_.has_trimmed_rival) return false;
    // Our merge has spared data that a run in the order of the times would take away.
    if (key_.has_concurrent_limit && key_.exists &&
        (!key_.is_contested() || (removal_ && !removal_->edit().replaces)))
      return false;
    if (removal_) {
      const std::optional<Step> rival = take_removal(key_.theirs);
      const auto has_value = [](const Step& step) {
        return step.edit().replaces || step.edit().whole != 0;
      };
      if (rival && has_value(*rival) && has_value(*removal_)) {
        if (!rival->edit().replaces || !removal_->edit().replaces) return false;
        const Step& lost = rival->dot < removal_->dot ? *rival : *removal_;
        report_value(lost, lost.edit().cells[0]);
      }
      if (rival && (!has_value(*removal_) || (has_value(*rival) && rival->dot > removal_->dot)))
        removal_.reset();
      else  // their additions run again after the removal
        steps_.insert(steps_.end(), key_.theirs.begin(), key_.theirs.end());
      std::ranges::stable_sort(steps_, {}, &Step::dot);
    }
    return can_run_steps();
  }

  bool can_run_steps() {
    return std::ranges::all_of(steps_, [&](const Step& step) {
      const Parsed each(step);
      if (key_.is_contested() && needs_home(each.write)) return false;
      adds_entries_ = adds_entries_ || each.edit.type == Type::stream;
      needs_elements_ =
          needs_elements_ || each.is_by_index() || each.write.name == short_name("linsert");
      if (!each.is_by_index()) return true;
      return (each.write.note && each.write.note->content.contains('#')) ||
             (!key_.is_contested() && step.site == steps_[0].site);
    });
  }

  // A removal that does not name its data must not remove what only they have.
  bool is_applied(const Step& removal) {
    const Edit edit = removal.edit();
    if (edit.is_expiry) return ends_by_ours_ || has_expired(edit, removal);
    return edit.replaces || edit.whole != 0 || key_.untraced_until == 0 ||
           (!key_.is_foreign && removal.word != 0);
  }

  // A third site may have renewed the data.
  void expire(const Lifetime& lifetime) {
    const std::optional<UnixMs> deadline = lifetime.deadline_in(entry());
    if (!deadline) return;
    const std::string command = lifetime.expiry_command(*deadline);
    out_.outcome.run_all(database_, command);
    out_.add_write(database_, command);
  }

  bool has_expired(const Edit& edit, const Step& step) {
    if (entry() == nullptr) return true;
    const Lifetime ended = edit.action == Action::remove ? Lifetime::of(edit) : Lifetime{name_};
    const UnixMs deadline = ended.deadline_in(entry()).value_or(entry()->expiry());
    return deadline != kNoExpiry && static_cast<Time>(deadline) <= step.dot.time / kTimePerMs;
  }

  void remove_key(const Step& step) {
    const Edit edit = step.edit();
    loses_theirs_ = key_.untraced_until != 0 && (!edit.is_expiry || ends_by_ours_) &&
                    entry() != nullptr &&
                    (step.dot.time < key_.untraced_until || edit.replaces || edit.whole != 0 ||
                     !entry()->is_string());
    if (edit.is_expiry) return expire({name_});
    if (!edit.replaces) return void(write({"DEL", name_}));
    const std::string deadline = std::to_string(*edit.deadline);
    Command words{"SET", name_, edit.cells[0].value};
    if (*edit.deadline != kNoExpiry) words.insert(words.end(), {"PXAT", deadline});
    write(words);
  }

  void report_value(const Step& step, const Edit::Cell& lost) {
    data_.on_conflict({Conflict::Kind::value, database_, name_, lost, step.site});
  }

  // Returns false if the write is lost.
  bool run_step(const Step& step) {
    begin(step);
    const Parsed parsed(step);
    const Edit& edit = parsed.edit;
    if (edit.action == Action::none) return true;
    if (edit.action == Action::list) return change_list(parsed);
    if (edit.type == Type::stream) return change_stream(parsed);
    if (edit.type == Type::document && !edit.deadline) return change_document(parsed, step);
    if (!key_.is_contested() || edit.type == Type::filter) return write(parsed.write.words);
    if (edit.deadline) return set_deadline(parsed, step);
    if (edit.change == Change::field_deadline) return set_field_deadlines(parsed);
    if (edit.action != Action::put && edit.action != Action::remove)
      return write(parsed.write.words);
    if (edit.is_expiry) return !has_expired(edit, step) || (expire(Lifetime::of(edit)), true);
    Command words;
    for (const Edit::Cell& cell : edit.cells) {
      const Traces::Times theirs = step.is_ours ? key_.their_times(cell.name) : Traces::Times();
      if (edit.action == Action::remove && theirs.put != 0) continue;
      if (edit.type != Type::set && theirs.put > step.dot.time) {
        report_value(step, cell);
        continue;
      }
      if (edit.type != Type::set &&
          (theirs.change != 0 || key_.is_foreign || step.dot.time < key_.untraced_until))
        loses_theirs_ = true;
      const Command one = edit.action == Action::put ? put_command(edit.type, name_, cell)
                                                     : remove_command(edit.type, name_, cell.name);
      words.insert(words.end(), one.begin() + (words.empty() ? 0 : 2), one.end());
    }
    return words.empty() || write(words);
  }

  // Without the writes that were folded away, the key can be empty at a time when ours was not. It
  // gets its deadline back when it exists again.
  bool run_folded_step(const Step& step) {
    if (step.dot > key_.emptied && !std::exchange(is_after_emptying_, true))
      carried_deadline_ = kNoExpiry;
    const store::Entry* const before = entry();
    if (before != nullptr) carried_deadline_ = before->expiry();
    const bool has_run = run_step(step);
    if (before != nullptr) return has_run;
    if (entry() == nullptr)
      carried_deadline_ = step.edit().deadline.value_or(carried_deadline_);
    else if (carried_deadline_ != kNoExpiry)
      write({"PEXPIREAT", name_, std::to_string(carried_deadline_)});
    return has_run;
  }

  bool set_deadline(const Parsed& parsed, const Step& step) {
    // A site that had forgotten this one has deleted expired keys without waiting for renewals.
    if (entry() == nullptr)
      return !key_.exists || (key_.untraced_until < step.dot.time && !key_.has_trimmed_rival &&
                              (key_.theirs.empty() || !is_expiry_of_key(key_.theirs.back())));
    const UnixMs ours = *parsed.edit.deadline;
    if (their_deadline_ && !removal_ && ours != kNoExpiry &&
        (their_deadline_ == kNoExpiry || their_deadline_ > ours)) {
      if (key_.is_foreign || (key_.their_time != 0 && their_deadline_ != kNoExpiry)) return true;
      loses_theirs_ = loses_theirs_ || key_.untraced_until != 0;
    }
    return write(parsed.write.words);
  }

  bool set_field_deadlines(const Parsed& parsed) {
    Command words = parsed.write.words;
    const auto fields = std::ssize(parsed.edit.cells);
    const auto outlived = std::remove_if(words.end() - fields, words.end(), [&](Bytes field) {
      return is_outlived(parsed.edit, field, key_, entry());
    });
    const auto left = fields - (words.end() - outlived);
    const std::string count = std::to_string(left);
    words.end()[-fields - 1] = count;
    words.erase(outlived, words.end());
    return left == 0 || write(words);
  }

  // ---- Documents.

  // Traces do not say which parts of a document they have changed.
  bool change_document(const Parsed& parsed, const Step& step) {
    const bool may_overwrite = key_.is_contested() && step.is_ours;
    if (const std::optional<DocumentEdit> edit = DocumentEdit::of(parsed.write)) {
      const std::optional<Command> command = edit->command_for(entry());
      if (may_overwrite && edit->discards() && edit->target_in(entry())) loses_theirs_ = true;
      return command ? write(*command) : edit->kind == DocumentEdit::Kind::remove;
    }
    const Edit::Cell& value = parsed.edit.cells[0];
    if (entry() == nullptr) return write(parsed.write.words);
    if (may_overwrite &&
        (parsed.write.words.back() == "NX" || key_.their_times({}).put > step.dot.time))
      return report_value(step, value), true;
    loses_theirs_ = loses_theirs_ || key_.is_contested();
    loses_ours_ = loses_ours_ || !step.is_ours;
    return write(put_command(Type::document, name_, value));
  }

  // ---- Lists.

  struct Element {
    std::string value;
    std::size_t count = 0;
    Bytes near{};  // the count for LREM that starts at the end to which it was pushed
  };
  void add_element(Bytes value, Bytes near) {
    Element& element = elements_[name_hash(value)];
    element = {std::string(value), element.count + 1, element.count == 0 ? near : ""};
  }

  bool change_list(const Parsed& parsed) {
    const Write& given = parsed.write;
    if (!needs_elements_) return write(given.words);
    if (elements_.empty() && entry() != nullptr && type_of(*entry()) == Type::list) {
      const values::ListView list(entry()->body());
      IntegerText room;
      list.visit(0, list.size(), false,
                 [&](const auto& each) { return add_element(each.as_text(room), {}), true; });
    }
    const bool inserts = given.name == short_name("linsert"),
               sets = given.name == short_name("lset");
    if (inserts && elements_[name_hash(given.words[3])].count == 0) return false;
    if (sets || parsed.edit.is_addition)
      for (const Bytes value :
           std::span(given.words).last(sets || inserts ? 1 : given.words.size() - 2))
        add_element(value, given.name == short_name("rpush") ? "-1" : "1");
    if (!parsed.is_by_index() || !given.note || !given.note->content.contains('#'))
      return write(given.words);
    const Popped popped = popped_by(given);
    for (const std::uint64_t hash : popped.hashes) {
      Element& element = elements_[hash];
      if (sets && element.count != 1) return element.count > 0 && write(given.words);
      if (element.count == 0) continue;
      if (sets) write({"LINSERT", name_, "BEFORE", element.value, given.words[3]});
      const Bytes end = popped.is_at_tail ? "-1" : "1";
      write({"LREM", name_, element.near.empty() ? end : element.near, element.value});
      --element.count;
    }
    return true;
  }

  // ---- Streams.

  // XADD fails for an entry before the end of a stream, so the new entries are merged into it.
  void begin_stream() {
    if (entry() != nullptr && stream() == nullptr) return;
    if (stream() != nullptr)
      for (const auto& [name, group] : stream()->groups())
        their_positions_[std::string(name)] = group.last_id;
    if (!adds_entries_) return;
    StreamHistory history;
    const auto nothing = std::make_shared<const Seen>();
    for (const Step& step : steps_) {
      const Parsed each(step);
      if (each.edit.type != Type::stream || each.edit.action != Action::put) continue;
      begin(step);
      if (added_.empty()) end_if_missing(each.edit);
      const Id id = *added_.insert(stream_id_in(each.edit.cells[0].name)).first;
      out_.add_write(database_, encoded(each.write.words));
      if (history.take(each.write, each.edit, {step.site, nothing, step.dot}, true, false) ||
          (stream() != nullptr && stream()->contains(id)))
        loses_theirs_ = true;
    }
    if (!added_.empty()) (void)history.show({database_, name_, out_.outcome});
  }

  // A group never moves back, and what they have delivered is not delivered again.
  bool change_stream(const Parsed& parsed) {
    const Command& words = parsed.write.words;
    if (parsed.edit.action == Action::put) return stream() != nullptr;
    if (parsed.edit.action == Action::trim) return trim_stream(parsed.edit.cells[0].name);
    const auto theirs =
        their_positions_.find(std::string(GroupHistory::group_of(parsed.write).value_or("")));
    const auto is_passed = [&](Bytes id) {
      return key_.is_contested() && theirs != their_positions_.end() &&
             stream_id_in(id) <= theirs->second;
    };
    const auto is = [&](Bytes name) { return parsed.write.name == short_name(name); };
    if (is("xclaim") && is_passed(words[5]) && !added_.contains(stream_id_in(words[5])))
      return true;
    if (is("xgroup") && words.size() > 4 && upper(words[1]) == "SETID" && is_passed(words[4]))
      return true;
    if (!is("xadd") || stream() == nullptr) write(words);  // that XADD makes an empty stream
    return true;
  }

  bool trim_stream(Bytes below) {
    while (key_.is_foreign && !added_.empty() && *added_.begin() < stream_id_in(below))
      write({"XDEL", name_, id_text(added_.extract(added_.begin()).value())});
    if (key_.is_foreign || stream() == nullptr) return true;
    const std::uint64_t size = stream()->size();
    write({"XTRIM", name_, "MINID", below});
    loses_theirs_ = loses_theirs_ || stream()->size() < size;
    return true;
  }

  // Marks the entries as late that a group has passed on the side that lacked them.
  void end_stream() {
    if (stream() == nullptr) return;
    std::set<Id> known;
    std::map<Bytes, Id> our_positions;
    for (const Write& each : Writes(key_.value)) {
      if (each.name == short_name("xadd")) known.insert(stream_id_in(each.words[2]));
      if (each.name == short_name("xgroup") && each.words[1] == "CREATE")
        our_positions[each.words[3]] = stream_id_in(each.words[4]);
    }
    for (const auto& [group, theirs] : their_positions_) {
      const Id ours = our_positions[group];
      std::vector<Id> late;
      for (values::StreamReader reader(*stream(), std::min(ours, theirs), std::max(ours, theirs));
           reader.next();)
        if (const Id id = reader.entry().id;
            id > std::min(ours, theirs) &&
            (ours < theirs ? added_.contains(id) : !known.contains(id)))
          late.push_back(id);
      for (const Id id : late)
        write({"XCLAIM", name_, group, streams::kLateConsumer, "0", id_text(id), "RETRYCOUNT", "0",
               "FORCE", "JUSTID"});
    }
  }

  const unsigned database_;
  const Bytes name_;
  ReplayedKey& key_;
  Replayed& out_;
  Data& data_ = out_.outcome.data();
  std::vector<Step>& steps_ = key_.ours;
  std::optional<Step> removal_;
  std::optional<UnixMs> their_deadline_;  // nullopt if they lack the key
  bool ends_by_ours_ = false;             // see ends_by_our_deadline()
  bool loses_ours_ = false, loses_theirs_ = false;
  UnixMs carried_deadline_ = kNoExpiry;
  bool is_after_emptying_ = false;
  bool adds_entries_ = false;                            // some step adds to a stream
  bool needs_elements_ = false;                          // some step looks for an element of a list
  std::unordered_map<std::uint64_t, Element> elements_;  // by name_hash()
  std::set<Id> added_;
  std::map<std::string, Id> their_positions_;
};

}  // namespace

bool replay_key(unsigned database, Bytes name, ReplayedKey& key, Replayed& out) {
  return KeyReplay(database, name, key, out).run();
}

void Replayed::add_write(unsigned number, Bytes commands) {
  if (std::exchange(database, number) != number)
    resp::append_command(writes, {"SELECT", std::to_string(number)});
  Packer dot;
  origin.pack(dot);
  if (!commands.empty()) resp::append_command(writes, {"PING", note_text(Note::origin, dot.bytes)});
  writes += commands;
}

bool Replayed::write(unsigned number, const Command& words) {
  std::string logged;
  const bool has_run = outcome.data().write(number, words, logged);
  outcome.add(number, logged, number);
  return add_write(number, logged), has_run;
}

void Replayed::run_all(unsigned number, Bytes commands, Time written) {
  outcome.run_all(number, commands);
  origin = {.time = written};
  add_write(number, commands);
}

void Replayed::set_aside(unsigned number, Bytes value) {
  const Command words = Writes(value).first().words;
  outcome.data().set_aside(number, value);
  outcome.data().on_conflict(
      {Conflict::Kind::uncertain, number, words[1], {"", words.size() > 2 ? words[2] : ""}});
}

}  // namespace banyan::active
