#include "programs/backup/store/formats.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>

#include "base/crc.h"
#include "base/number.h"
#include "base/slot_counts.h"
#include "base/take_until.h"
#include "json/reader.h"
#include "json/writer.h"
#include "resp/request_parser.h"
#include "resp/request_writer.h"

namespace banyan::backup {
namespace {

using changes::SlotRuns;

constexpr Bytes kChecksumMember = R"(,"checksum":")";

std::string hex_text(std::uint64_t number) { return fmt::format("{:016x}", number); }

std::string runs_text(const SlotRuns& runs) {
  std::string text;
  for (const auto& [first, last] : runs)
    text += fmt::format("{}{}-{}", text.empty() ? "" : ",", first, last);
  return text;
}

// Reads the members of JSON objects, and remembers the first one that is missing or wrong.
class MemberReader {
 public:
  using Value = resp::Value;

  template <class Number = std::int64_t>
  Number number(const Value& object, Bytes name) {
    constexpr std::int64_t kMost = std::int64_t{1} << 60;  // so that sums cannot overflow
    const Value& value = json::member(object, name);
    const bool fits = value.kind == Value::Kind::integer && value.integer >= 0 &&
                      value.integer < kMost && std::in_range<Number>(value.integer);
    return expect(fits, name) ? static_cast<Number>(value.integer) : 0;
  }
  std::optional<std::uint64_t> count_if_any(const Value& object, Bytes name) {
    if (json::member(object, name).is_null()) return std::nullopt;
    return number<std::uint64_t>(object, name);
  }
  const std::string& text(const Value& object, Bytes name) {
    const Value& value = json::member(object, name);
    expect(value.kind == Value::Kind::bulk, name);
    return value.text;
  }
  const std::vector<Value>& list(const Value& object, Bytes name) {
    const Value& value = json::member(object, name);
    expect(value.kind == Value::Kind::array, name);
    return value.items;
  }
  std::uint64_t hex(const Value& object, Bytes name) {
    const std::string& digits = text(object, name);
    std::uint64_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value, 16);
    expect(hex_text(value) == digits, name);
    return value;
  }
  SlotRuns runs(const Value& object, Bytes name) {
    SlotRuns all;
    for (Bytes rest = text(object, name); !rest.empty();) {
      Bytes run = take_until(rest, ',');
      const auto first = parse_unsigned(take_until(run, '-')), last = parse_unsigned(run);
      const bool is_valid = first && last && *first <= *last && *last < kClusterSlots;
      if (is_valid) all.emplace_back(*first, *last);
      expect(is_valid, name);
    }
    return all;
  }
  bool expect(bool is_right, Bytes name) {
    if (!is_right && wrong_.empty()) wrong_ = name;
    return is_right;
  }
  Result<> verdict() const {
    if (wrong_.empty()) return {};
    return fail(Errc::corrupt, fmt::format("its member '{}' is missing or wrong", wrong_));
  }

 private:
  Bytes wrong_;
};

Result<resp::Value> read_document(Bytes text) {
  Result<resp::Value> document = json::read(text);
  if (!document) return fail(Errc::corrupt, document.error().describe());
  if (document->kind != resp::Value::Kind::map)
    return fail(Errc::corrupt, "it is not a JSON object");
  const std::int64_t version = json::member(*document, "format").integer;
  if (version == kFormatVersion) return document;
  if (version < kFormatVersion) return fail(Errc::corrupt, "it has no format version");
  return fail(fmt::format("it has format {}, and this version of Banyan reads format {}", version,
                          kFormatVersion));
}

void write_base(json::Writer& out, const Base& base) {
  const auto write_settings = [&base](json::Writer& to) {
    to.begin_object();
    for (const auto& [name, value] : base.series_settings) to.member(name, value);
    to.end_object();
  };
  out.object({{"object", base.object},
              {"shard", json::bytes(base.shard)},
              {"timeline", base.timeline},
              {"server", base.server},
              {"time", base.time},
              {"offset", base.offset},
              {"first_segment", base.first_segment},
              {"keys", base.keys},
              {"functions", base.functions},
              {"bytes", base.bytes},
              {"crc64", hex_text(base.checksum)},
              {"replication_id", base.replication_id},
              {"run_id", base.run_id},
              {"series_settings", write_settings}});
}

void write_break(json::Writer& out, const std::optional<Break>& open) {
  if (!open) return out.value(nullptr);
  out.object({{"backup_before", open->backup_before},
              {"backup_after", open->backup_after},
              {"keys_before", open->keys_before},
              {"keys_after", open->keys_after},
              {"keys_spared", open->keys_spared}});
}

void write_stretch(json::Writer& out, const Stretch& stretch) {
  out.object({{"shard", json::bytes(stretch.shard)},
              {"timeline", stretch.timeline},
              {"from", stretch.from},
              {"to", stretch.to.at.offset},
              {"replication_id", stretch.to.at.replid},
              {"database", stretch.to.database},
              {"slots", runs_text(stretch.slots)},
              {"time", stretch.time},
              {"bytes", stretch.records.size()}});
}

void write_point(json::Writer& out, const Point& point) {
  const auto write_shard = [](json::Writer& to, const Point::Shard& shard) {
    to.object({{"time", shard.time},
               {"offset", shard.offset},
               {"late_offset", shard.late_offset},
               {"slots", runs_text(shard.slots)},
               {"moving", runs_text(shard.moving)},
               {"keys", shard.keys}});
  };
  out.object({{"earliest", point.earliest},
              {"latest", point.latest},
              {"shards", json::list(point.shards, write_shard)}});
}

}  // namespace

std::uint64_t Backup::sum_of(std::uint64_t Base::* figure) const {
  std::uint64_t sum = 0;
  for (const Base& base : bases) sum += base.*figure;
  return sum;
}

std::uint64_t Backup::first_segment() const {
  return std::min(segment, std::ranges::min(bases, {}, &Base::first_segment).first_segment);
}

UnixMs Backup::oldest_base_time() const { return std::ranges::min(bases, {}, &Base::time).time; }

TimeRange Segment::serves() const {
  TimeRange range;
  for (const Point& point : points)
    if (point.is_exact())
      range = {range.from == 0 ? point.latest : range.from, point.serves_until()};
  return range;
}

std::size_t Segment::record_bytes() const {
  std::size_t bytes = 0;
  for (const Stretch& stretch : stretches) bytes += stretch.records.size();
  return bytes;
}

std::string to_bytes(const Backup& backup) {
  const auto open_break = [&](json::Writer& out) { write_break(out, backup.open_break); };
  std::string text = json::write_object({{"format", kFormatVersion},
                                         {"id", backup.id},
                                         {"source", backup.source},
                                         {"slots", backup.slots},
                                         {"segment", backup.segment},
                                         {"break", open_break},
                                         {"bases", json::list(backup.bases, write_base)}});
  text.pop_back();
  return fmt::format("{}{}{}\"}}\n", text, kChecksumMember, hex_text(crc64(0, text)));
}

Result<Backup> parse_backup(Bytes bytes) {
  const Bytes covered = bytes.substr(0, bytes.rfind(kChecksumMember));
  if (bytes.substr(covered.size()) !=
      fmt::format("{}{}\"}}\n", kChecksumMember, hex_text(crc64(0, covered))))
    return fail(Errc::corrupt, "its checksum is wrong");
  TRY(const resp::Value document, read_document(bytes));
  MemberReader in;
  Backup backup{.id = in.number(document, "id"),
                .source = in.text(document, "source"),
                .slots = in.number<std::uint32_t>(document, "slots"),
                .segment = in.number<std::uint64_t>(document, "segment")};
  for (const resp::Value& each : in.list(document, "bases"))
    backup.bases.push_back(
        {.object = in.text(each, "object"),
         .shard = in.text(each, "shard"),
         .timeline = in.text(each, "timeline"),
         .server = in.text(each, "server"),
         .time = in.number(each, "time"),
         .offset = in.number(each, "offset"),
         .first_segment = in.number<std::uint64_t>(each, "first_segment"),
         .keys = in.number<std::uint64_t>(each, "keys"),
         .functions = in.number<std::uint64_t>(each, "functions"),
         .bytes = in.number<std::uint64_t>(each, "bytes"),
         .checksum = in.hex(each, "crc64"),
         .replication_id = json::member(each, "replication_id").text,
         .run_id = json::member(each, "run_id").text,
         .series_settings = resp::changed_series_settings(json::member(each, "series_settings"))});
  if (const resp::Value& open = json::member(document, "break"); !open.is_null())
    backup.open_break = {in.number(open, "backup_before"), in.number(open, "backup_after"),
                         in.number<std::uint64_t>(open, "keys_before"),
                         in.number<std::uint64_t>(open, "keys_after"),
                         in.number<std::uint64_t>(open, "keys_spared")};
  in.expect(!backup.bases.empty(), "bases");
  in.expect(backup.slots == 0 || backup.slots == kCodisSlots || backup.slots == kClusterSlots,
            "slots");
  TRY_DO(in.verdict());
  return backup;
}

std::string to_bytes(const Segment& segment) {
  std::string bytes =
      json::write_object({{"format", kFormatVersion},
                          {"number", segment.number},
                          {"last", segment.last},
                          {"backup", segment.backup},
                          {"stretches", json::list(segment.stretches, write_stretch)},
                          {"points", json::list(segment.points, write_point)}});
  bytes.reserve(bytes.size() + 1 + segment.record_bytes());
  bytes += '\n';
  for (const Stretch& stretch : segment.stretches) bytes += stretch.records;
  return bytes;
}

Result<Segment> parse_segment(Bytes bytes) {
  TRY(const resp::Value document, read_document(take_until(bytes, '\n')));
  MemberReader in;
  Segment segment{.number = in.number<std::uint64_t>(document, "number"),
                  .last = in.number<std::uint64_t>(document, "last"),
                  .backup = in.number(document, "backup")};
  for (const resp::Value& each : in.list(document, "stretches")) {
    const auto size = in.number<std::size_t>(each, "bytes");
    if (!in.expect(size <= bytes.size(), "bytes")) break;
    segment.stretches.push_back({.shard = in.text(each, "shard"),
                                 .timeline = in.text(each, "timeline"),
                                 .from = in.number(each, "from"),
                                 .to = {{in.text(each, "replication_id"), in.number(each, "to")},
                                        in.number(each, "database")},
                                 .slots = in.runs(each, "slots"),
                                 .time = in.number(each, "time"),
                                 .records = std::string(bytes.substr(0, size))});
    bytes.remove_prefix(size);
  }
  for (const resp::Value& each : in.list(document, "points")) {
    Point point{in.number(each, "earliest"), in.number(each, "latest")};
    for (const resp::Value& shard : in.list(each, "shards"))
      point.shards.push_back({in.number(shard, "time"), in.number(shard, "offset"),
                              in.number(shard, "late_offset"), in.runs(shard, "slots"),
                              in.runs(shard, "moving"), in.count_if_any(shard, "keys")});
    segment.points.push_back(std::move(point));
  }
  in.expect(bytes.empty(), "bytes");
  TRY_DO(in.verdict());
  return segment;
}

void append_records(std::string& records, const changes::Change& change) {
  thread_local std::vector<Bytes> words;
  const std::string offset = std::to_string(change.offset);
  for (const changes::Command& command : change.commands) {
    const std::string database = std::to_string(command.database);
    words.assign({offset, database});
    words.insert(words.end(), command.words.begin(), command.words.end());
    resp::append_command(records, words);
  }
}

Result<> read_records(Bytes records, const OnRecord& on_record) {
  constexpr resp::Limits kAnySize{.bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX};
  resp::RequestParser parser;
  std::vector<Bytes> words;
  for (; !records.empty(); records.remove_prefix(parser.consumed())) {
    words.clear();
    const bool is_whole =
        parser.parse(records, kAnySize, words) == resp::RequestParser::Outcome::command &&
        words.size() > 2;
    const auto offset = is_whole ? parse_int(words[0]) : std::nullopt;
    const auto database = is_whole ? parse_int(words[1]) : std::nullopt;
    if (!offset || !database) return fail(Errc::corrupt, "one of its records is malformed");
    TRY_DO(on_record(*offset, {*database, std::span(words).subspan(2)}));
  }
  return {};
}

}  // namespace banyan::backup
