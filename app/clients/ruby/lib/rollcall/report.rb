# frozen_string_literal: true

module Rollcall
  # Rule 16: tells Rollcall whether leavers lost access, and who is kept out. A failed request is only logged.
  class Report
    # The fraction of `timeout` that a run allows for a request to /report. It is small, so that a slow answer does
    # not delay the removal of leavers for long.
    PATIENCE = 0.2

    def initialize(directory, logger)
      @directory = directory
      @logger = logger
    end

    def read = @stored = request('GET')

    # Stores the time of the call, and then tells Rollcall. If that request is lost, a later run repeats it.
    def disconnect(store)
      called_ms = store.now_ms
      store.note_disconnect(called_ms)
      send_disconnect(store, called_ms)
    end

    # Repeats a disconnection that Rollcall has not acknowledged. If Rollcall has a newer report, the customer's row
    # may come from a backup, and repeating the call would silence a true alarm.
    def repeat_disconnect(store)
      called_ms = store.unsettled_ms or return

      asked_ms = store.now_ms
      stored = request('GET', tolerated: [404], patience: 1) # The directory may have been deleted.
      newer = newer?(stored, called_ms, asked_ms, store.now_ms)
      return settle(store, called_ms) if newer || (stored in { status: 404 })

      send_disconnect(store, called_ms) if stored in { newest: Integer }
    end

    # Keeps the stored report's waiting people, because their reasons are known only at the end of the run.
    # @param leavers [Roll]
    def confirm(store, leavers, **counts)
      @leavers = leavers
      @counts = counts
      update(store, Roll.stored_in(@stored))
    end

    def name_outsiders(store, status) = update(store, Roll.outsiders_of(status))

    private

    def update(store, outsiders)
      return unless @stored in { newest: Integer => sequence }

      result = { connected: true, sequence:, **@counts, **outsiders.with_leavers(@leavers).to_h }
      return if result <= @stored.merge(Roll.stored_in(@stored).to_h) || store.overtaken?

      answer = request('PUT', result, tolerated: [409]) # Another run may have sent a newer report.
      @stored = (answer in { status: 204 }) ? @stored.merge(result) : nil
      # If the customer was disconnected meanwhile, report the disconnection again, because the request above may have
      # marked the customer as connected.
      disconnect(store) if store.disconnected?
    end

    def newer?(stored, called_ms, asked_ms, answered_ms)
      return false unless stored in { received: String => time }

      received_ms = (Time.iso8601(time).to_r * 1000) - skew_ms(@directory.date_ms, asked_ms, answered_ms)
      called_ms < received_ms && received_ms <= answered_ms
    end

    # Returns the most by which Rollcall's clock can be ahead of the database's, or 0 if they may agree. The date is an
    # answer's header, which has whole seconds.
    def skew_ms(date_ms, asked_ms, answered_ms)
      date_ms.nil? || date_ms.between?(asked_ms - 1000, answered_ms) ? 0 : date_ms + 1000 - asked_ms
    end

    def send_disconnect(store, called_ms)
      answer = @directory.report('PUT', { connected: false }, tolerated: [404])
      settle(store, called_ms) if answer in { status: 204 }
    rescue Error => e
      @logger.error(e.message)
      # Rollcall keeps only the other application's report, so it has none of this one's to end.
      settle(store, called_ms) if e.is_a?(Http::OtherApplication)
    end

    def settle(store, called_ms)
      store.settle_disconnect(called_ms)
    rescue ActiveRecord::ActiveRecordError => e
      @logger.error("Rollcall: #{e.message}")
    end

    def request(method, body = nil, tolerated: [], patience: PATIENCE)
      @directory.report(method, body, tolerated:, patience:)
    rescue Error => e
      @logger.error(e.message)
      nil
    end
  end
end
