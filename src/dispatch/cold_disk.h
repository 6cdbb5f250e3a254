// ColdDisk: what dispatch needs from the part of the node that keeps cold values on disk
// (node/disk/data_disk.h).
//
// Threads   Any worker, inside the gate and without locks.
#pragma once

#include <functional>
#include <vector>

#include "data/store/cold_read.h"

namespace banyan::dispatch {

// Whether a value that has been read moves back into memory.
enum class Promotion : std::uint8_t {
  never,
  if_repeated,  // if it was read a short time ago too, or if much memory is free
  if_room,
  lasting,  // the same, and it is kept for longer than usual
  always,
};

class ColdDisk {
 public:
  using OnRead = std::move_only_function<void(std::vector<store::ColdRead>)>;

  // `done` runs on a later turn of this worker, inside the gate.
  virtual void fetch(unsigned worker, std::vector<store::ColdRead> reads, Promotion promotion,
                     OnRead done) = 0;
  // Fails while the disk hangs.
  virtual Result<> admit_fetch() const = 0;
  // Whether the memory is well above its limit, and values that come back could not leave again.
  virtual bool is_overfull() const = 0;
  // The most bytes that are fetched at once for one command.
  virtual std::size_t fetch_bytes_max() const = 0;
  // While a worker has this many bytes being read, its other clients wait for their turn.
  virtual std::size_t bytes_in_flight_max() const = 0;
  // Whether commands that need memory must wait until values have moved to the disk. When that
  // ends, each worker gets a call of Fetcher::on_room().
  virtual bool holds_writers() const = 0;
  // Called before the commands of one read, for data-disk-eager.
  virtual void before_commands() = 0;

 protected:
  ~ColdDisk() = default;
};

}  // namespace banyan::dispatch
