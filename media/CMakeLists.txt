weir_layer(media
  SOURCES aac.c av1.c bits.c codec.c h264.c hevc.c opus.c sei.c
          amf0.c flv.c intake.c plan.c rtmp.c rtmp_chunk.c still.c timeline.c tracks.c
          box.c cmaf.c mp4.c mp4_worker.c packager.c pending.c playlist.c rendition.c
          av.c captions.c decoder.c downmix.c encoder.c picture.c picture_frame.c emote.c thumbnail.c
          chunker.c crew.c extras.c follower.c ladder.c outlet.c overload.c rung.c sandbox.c sink.c sound.c
          worker.c worker_wire.c
  DEPS base net
  PKGS libavcodec libswscale libavutil libseccomp)
