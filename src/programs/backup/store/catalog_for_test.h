// Catalogs for unit tests, in which the segment with the number N serves the Nth second.
#pragma once

#include "programs/backup/store/catalog.h"

namespace banyan::backup {

inline Backup test_backup(UnixMs id, std::uint64_t first_segment, std::uint64_t segment) {
  return {id,
          "redis://source",
          0,
          segment,
          {{.object = base_name(id, {1, segment}, {}),
            .timeline = "t",
            .first_segment = first_segment,
            .bytes = 9,
            .checksum = UINT64_MAX}}};
}

// Each backup is given by the first segment that it needs, and the one with its first point.
inline Catalog test_catalog(const std::vector<std::pair<std::uint64_t, std::uint64_t>>& backups,
                            std::uint64_t segments) {
  Catalog catalog{.writer = WriterRecord{.number = 1, .last_segment = segments}};
  for (const auto& [first, segment] : backups) {
    catalog.backups.push_back(test_backup(static_cast<UnixMs>(segment) * 1000, first, segment));
    catalog.base_sizes[catalog.backups.back().bases[0].object] = 9;
  }
  std::vector<StoredObject> objects;
  for (std::uint64_t number = 1; number <= segments; ++number) {
    const UnixMs time = static_cast<UnixMs>(number) * 1000;
    Segment segment{.number = number, .last = number, .points = {{time, time}}};
    for (const Backup& backup : catalog.backups)
      if (backup.segment <= number) segment.backup = backup.id;
    objects.push_back({segment_name(segment, 1, {}), 1});
  }
  catalog.add_segments(objects);
  return catalog;
}

}  // namespace banyan::backup
