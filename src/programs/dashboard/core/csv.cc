#include "programs/dashboard/core/csv.h"

#include <fmt/format.h>

#include "json/utf8.h"

namespace banyan::dashboard {

std::string csv_cell(Bytes bytes) {
  std::string cell = "\"";
  if (!json::is_utf8(bytes)) {
    cell += "hex:";
    for (const char each : bytes) cell += fmt::format("{:02x}", static_cast<unsigned char>(each));
    return cell + '"';
  }
  // Spreadsheets skip blanks before a formula.
  const bool is_doubtful = !bytes.empty() && (static_cast<unsigned char>(bytes[0]) <= ' ' ||
                                              Bytes("=+-@'").contains(bytes[0]));
  if (is_doubtful || bytes.starts_with("hex:")) cell += '\'';
  for (const char each : bytes) cell.append(each == '"' ? 2 : 1, each);
  return cell + '"';
}

}  // namespace banyan::dashboard
