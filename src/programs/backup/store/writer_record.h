// WriterRecord: what the program that writes to a destination tells other programs, and what they
// ask of it.
//
//   writers/NUMBER               the record of the present or the last writer
//   writers/NUMBER.request-NAME  a request to that writer for a full backup
//
// Threads   None; a value. read_last_writer() blocks.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "programs/backup/store/destination.h"

namespace banyan::backup {

struct Machine {
  std::string host{}, id{};  // each is empty if it is not known

  bool differs_from(const Machine& other) const {
    return (!host.empty() && !other.host.empty() && host != other.host) ||
           (!id.empty() && !other.id.empty() && id != other.id);
  }
};

struct WriterNews {
  std::string trouble{};
  std::map<std::string, UnixMs> answers{};  // the backup that was taken for each request
  // The keys in each shard of this backup, for a successor that cannot decrypt the log.
  UnixMs backup = 0;
  std::vector<std::uint64_t> keys{};
};

struct WriterRecord {
  std::uint64_t number = 0;
  std::string host{}, process{};  // for people, and for other processes on the same machine
  std::uint64_t beats = 0;
  // The last one that is stored, with the description that it needs.
  std::uint64_t last_segment = 0;
  bool has_ended = false, takes_requests = false;
  WriterNews news{};
  // That of the last writer whose source was accepted. A writer that is refused passes it on.
  Machine accepted_on{};

  // These are not part of the object.
  std::set<std::string> requests{};
  std::optional<Error> unreadable{};  // the writer then counts as unknown

  // Whether the writer has given no sign of life between the two records.
  bool is_same_as(const WriterRecord& other) const {
    return number == other.number && beats == other.beats && host == other.host &&
           process == other.process;
  }
};

std::string writer_name(std::uint64_t number);
std::string request_name(std::uint64_t writer, Bytes name);
std::string to_bytes(const WriterRecord& record);
WriterRecord parse_writer_record(Bytes text);
Result<std::optional<WriterRecord>> read_last_writer(Destination& destination);

}  // namespace banyan::backup
