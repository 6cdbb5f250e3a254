#include "programs/backup/store/writer_record.h"

#include <fmt/core.h>

#include <charconv>

#include "json/reader.h"
#include "json/writer.h"
#include "programs/backup/store/formats.h"

namespace banyan::backup {

std::string writer_name(std::uint64_t number) { return fmt::format("writers/{:08}", number); }

std::string request_name(std::uint64_t writer, Bytes name) {
  return fmt::format("{}.request-{}", writer_name(writer), name);
}

std::string to_bytes(const WriterRecord& record) {
  const auto write_answer = [](json::Writer& out, const auto& answer) {
    out.object({{"request", answer.first}, {"backup", answer.second}});
  };
  return json::write_object({{"format", kFormatVersion},
                             {"host", record.host},
                             {"process", record.process},
                             {"accepted_host", record.accepted_on.host},
                             {"accepted_machine", record.accepted_on.id},
                             {"beats", record.beats},
                             {"last_segment", record.last_segment},
                             {"has_ended", record.has_ended},
                             {"takes_requests", record.takes_requests},
                             {"backup", record.news.backup},
                             {"keys", record.news.keys},
                             {"trouble", record.news.trouble},
                             {"answers", json::list(record.news.answers, write_answer)}}) +
         "\n";
}

WriterRecord parse_writer_record(Bytes text) {
  const Result<resp::Value> document = json::read(text);
  if (!document) return {.unreadable = Error(Errc::corrupt, "the writer's record is damaged")};
  const auto number = [&](Bytes name) {
    return static_cast<std::uint64_t>(
        std::max<std::int64_t>(json::member(*document, name).integer, 0));
  };
  WriterRecord record{.host = json::member(*document, "host").text,
                      .process = json::member(*document, "process").text,
                      .beats = number("beats"),
                      .last_segment = number("last_segment"),
                      .has_ended = number("has_ended") != 0,
                      .takes_requests = number("takes_requests") != 0};
  // Versions before 0.4 name only the machine of the writer itself.
  const resp::Value& accepted = json::member(*document, "accepted_host");
  record.accepted_on = {accepted.is_null() ? record.host : accepted.text,
                        json::member(*document, "accepted_machine").text};
  record.news.trouble = json::member(*document, "trouble").text;
  record.news.backup = json::member(*document, "backup").integer;
  for (const resp::Value& each : json::member(*document, "keys").items)
    record.news.keys.push_back(static_cast<std::uint64_t>(std::max<std::int64_t>(each.integer, 0)));
  for (const resp::Value& each : json::member(*document, "answers").items)
    record.news.answers[json::member(each, "request").text] = json::member(each, "backup").integer;
  return record;
}

Result<std::optional<WriterRecord>> read_last_writer(Destination& destination) {
  TRY(const std::vector<StoredObject> objects, destination.list("writers"));
  std::uint64_t last = 0;
  for (const StoredObject& object : objects) {
    const Bytes digits = Bytes(object.name).substr(object.name.find('/') + 1);
    std::uint64_t number = 0;
    std::from_chars(digits.begin(), digits.end(), number);
    if (object.name == writer_name(number)) last = std::max(last, number);
  }
  if (last == 0) return std::nullopt;
  const Result<std::string> text = read_small(destination, writer_name(last));
  if (!text && is_outage(text.error())) return std::unexpected(text.error());
  WriterRecord record = parse_writer_record(text.value_or(""));
  if (!text) record.unreadable = text.error();
  record.number = last;
  for (const StoredObject& object : objects)
    if (object.name.starts_with(request_name(last, ""))) record.requests.insert(object.name);
  return record;
}

}  // namespace banyan::backup
