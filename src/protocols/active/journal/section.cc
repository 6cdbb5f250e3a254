#include "protocols/active/journal/section.h"

#include "base/check.h"
#include "base/number.h"
#include "data/store/keyspace.h"
#include "resp/request_writer.h"

namespace banyan::active {

// The first flag stands for whole keys or folds. With folds, a last flag stands for whole keys
// alone.
std::string Cover::command() const {
  std::string content = pack_all(has_whole_keys || has_folds, writes);
  if (has_folds) content += pack_all(has_whole_keys);
  return resp::encode_command({"PING", note_text(Note::cover, content)});
}

std::optional<Cover> Section::cover() const {
  if (const Bytes head = checked(40);
      !head.starts_with("*2\r\n$4\r\nPING") || !head.contains("active:v"))
    return std::nullopt;
  std::vector<Bytes> words;
  resp::RequestParser parser;
  const bool is_whole =
      parser.parse(bytes, kAnyCommand, words) == resp::RequestParser::Outcome::command;
  (void)checked(is_whole ? parser.consumed() : Bytes::npos);
  const std::optional<NoteView> note = read_note(words);
  Unpacker in(note && note->kind == Note::cover ? note->content : "");
  const bool has_whole_keys = in.number(1) != 0;
  Cover found{Progress::unpack(in).only(*had), has_whole_keys};
  found.has_folds = !in.is_at_end();
  if (found.has_folds) found.has_whole_keys = in.number(1) != 0;
  return found.writes.empty() ? std::nullopt : std::optional(std::move(found));
}

// A replay also covers the earlier pieces of the same copy, but those have no writes of their own.
Slots Section::obsolete_in(const Progress& known) const {
  return cover().value_or(Cover()).writes.map(known, [&](Seen& covered, const Seen& theirs) {
    const auto is_known = [&](const Dot& dot) { return dot.writer == writer || theirs.has(dot); };
    return std::ranges::all_of(covered.dots(), is_known);
  });
}

void Section::add_to(Progress& progress) const {
  progress.add(*had, last(), floor);
  if (const std::optional<Cover> covered = cover()) progress.add(covered->writes);
}

Progress Section::needed() const {
  return had->map({}, [&](Seen& seen, const Seen&) {
    seen.add({previous, writer, from});
    return true;
  });
}

Slots Section::lacking_in(const Progress& progress) const {
  return had->map(progress, [&](Seen& seen, const Seen& theirs) {
    seen = {};
    return !theirs.has(last());
  });
}

Section Section::narrowed(const Slots& slots, Position position) const {
  Progress fewer = had->only(slots);
  const bool has_all = fewer == *had;
  if (has_all && position <= from && !has_lost_slots) return *this;
  Section part{.site = site,
               .writer = writer,
               .time = time,
               .from = std::max(from, position),
               .to = to,
               .had = has_all ? had : std::make_shared<Progress>(std::move(fewer)),
               .previous = position > from ? time : previous,
               .floor = floor,
               .database = database};
  std::string kept;
  Position end = part.from;
  if (const auto covered = cover();
      covered && position <= from && !covered->writes.only(slots).empty())
    end += (kept = covered->command()).size();
  unsigned selected = database;
  for (const Write& write : Writes(*this)) {
    const Position begin = write.position - write.raw.size();
    if (begin < part.from || !write.concerns(*part.had)) continue;
    if (kept.empty()) part.database = selected = write.database;
    if (write.database != selected)
      resp::append_command(kept, {"SELECT", std::to_string(write.database)});
    if (begin != end || write.database != selected)
      resp::append_command(kept, {"PING", note_text(Note::gap, std::to_string(begin))});
    kept += write.raw;
    selected = write.database;
    end = write.position;
  }
  part.owner = std::make_shared<std::string>(std::move(kept));
  part.bytes = *part.owner;
  return part;
}

void Section::pack(Packer& out, bool with_bytes) const {
  if (has_lost_slots) return narrowed(*had).pack(out, with_bytes);
  out.add(site, last(), to - from, *had, previous, floor, database);
  out.text(with_bytes ? checked() : Bytes());
}

Section Section::unpack(Unpacker& in, const Section* before) {
  Section section{.site = in.text()};
  const Dot last = Dot::unpack(in);
  section.writer = last.writer;
  section.time = last.time;
  section.to = last.position;
  section.from = last.position - in.number(last.position);
  Progress had = Progress::unpack(in);
  if (before != nullptr && *before->had == had) {
    section.had = before->had;
  } else {
    section.had = std::make_shared<Progress>(std::move(had));
  }
  section.previous = in.number(last.time);
  section.floor = in.number(last.time);
  section.database = static_cast<unsigned>(in.number(UINT16_MAX));
  section.bytes = in.text();
  return section;
}

Write::Keys Write::keys() const {
  if (words.size() < 2) return {};  // a faulty site may send a command without its arguments
  switch (name) {
    case short_name("del"):
    case short_name("unlink"):
      return {1, 1};
    case short_name("mset"):
    case short_name("msetnx"):
      return {1, 2};
    case short_name("xgroup"):
      return {words.size() > 2 ? 2U : 0U};
    case short_name("flushdb"):
    case short_name("flushall"):
    case short_name("function"):
    case short_name("script"):
    case short_name("ping"):
      return {};
    default:
      return {is_catalog() ? 0U : 1U};
  }
}

bool Write::concerns(const Slots& slots) const {
  const Keys found = keys();
  if (found.first == 0) return true;
  for (std::size_t i = found.first; i < words.size(); i += found.step)
    if (slots.at(store::slot_of(words[i])) != nullptr) return true;
  return false;
}

std::string Fold::command(Bytes key) const {
  return resp::encode_command({"FOLDED", key, pack_all(first, last)});
}

std::optional<Fold> Fold::in(const Write& write) {
  if (write.name != short_name("folded") || write.words.size() != 3) return std::nullopt;
  Unpacker packed(write.words[2]);
  const Fold fold{Dot::unpack(packed), Dot::unpack(packed)};
  return packed.is_good() ? std::optional(fold) : std::nullopt;
}

void find_some_keys(const Section& section, SomeKeys& keys) {
  constexpr std::size_t kKeysMax = 256;
  keys.clear();
  Writes writes(section);
  for (const Write* write = nullptr; keys.size() < kKeysMax && (write = writes.next()) != nullptr;)
    if (const std::size_t first = write->keys().first)
      keys.emplace_back(write->database, write->words[first]);
}

Write Writes::first() {
  CHECK(next() != nullptr);
  return std::move(write_);
}

const Write* Writes::next() {
  write_.note.reset();
  const char* begin = rest_.data();
  while (rest_.starts_with('*')) {
    write_.words.clear();
    if (parser_.parse(rest_, kAnyCommand, write_.words) != resp::RequestParser::Outcome::command ||
        write_.words.empty())
      break;
    if (checksums_ != nullptr) checksums_->check(rest_.substr(0, parser_.consumed()));
    rest_.remove_prefix(parser_.consumed());
    position_ += parser_.consumed();
    write_.name = short_name(write_.words[0]);
    if (write_.name == short_name("ping")) {
      write_.note = read_note(write_.words);
      if (write_.note && write_.note->kind == Note::origin) {
        Unpacker in(write_.note->content);
        write_.origin = Dot::unpack(in);
      }
      if (write_.note && write_.note->kind != Note::gap && write_.note->kind != Note::floor &&
          write_.note->kind != Note::cover)
        continue;
      if (write_.note && write_.note->kind == Note::gap)
        position_ = parse_unsigned(write_.note->content).value_or(position_);
    } else if (write_.name == short_name("select")) {
      write_.database = static_cast<unsigned>(parse_unsigned(write_.words.back()).value_or(0));
    } else {
      write_.raw = Bytes(begin, rest_.data());
      write_.position = position_;
      return &write_;
    }
    write_.note.reset();
    begin = rest_.data();
  }
  if (checksums_ != nullptr) checksums_->check(rest_);  // damage must not pass for the end
  rest_ = {};
  return nullptr;
}

}  // namespace banyan::active
